namespace Quorum.Managed;

// Makes the options of one service, and copies the settings that all services share from other options.
internal static class ServiceOptions
{
    public static T Of<T>(CorosyncConnectionOptions common)
        where T : CorosyncConnectionOptions, new() => new T()
        {
            Endpoint = common.Endpoint,
            ConnectTimeout = common.ConnectTimeout,
            RequestTimeout = common.RequestTimeout,
            GivenMaxMessageSize = common.GivenMaxMessageSize,
            SharedMemoryDirectory = common.SharedMemoryDirectory,
            AdditionalTrustedUids = common.AdditionalTrustedUids,
            WaitStrategy = common.WaitStrategy,
        };
}
