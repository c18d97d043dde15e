// A script for an operator or a scheduled job: dotnet fsi quorum.fsx [ENDPOINT]. Ends with 0 when this node is quorate,
// with 1 when it is not, and with 2 when that is not known. README.md says how to fill the folder bin.
#r "bin/Quorum.Managed.Protocol.dll"
#r "bin/Quorum.Managed.Ipc.dll"
#r "bin/Quorum.Managed.dll"

open System
open Quorum.Managed

let options =
    match fsi.CommandLineArgs with
    | [| _; endpoint |] -> QuorumConnectionOptions(Endpoint = QuorumEndpoint.Parse endpoint)
    | _ -> QuorumConnectionOptions()

let code =
    try
        use connection = QuorumConnection.Connect options
        let quorate = connection.GetQuorate()
        printfn "%s" (if quorate then "quorate" else "not quorate")
        if quorate then 0 else 1
    with :? QuorumException as error ->
        eprintfn "%s" error.Message
        2

exit code
