using Quorum.Managed;

// Most tests start a gateway, so the quick run takes only the fixtures that ask for it.
[assembly: Category(Lane.Slow)]
