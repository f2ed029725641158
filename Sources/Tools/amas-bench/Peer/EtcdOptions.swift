import ArgumentParser

/// Where etcd is that was started beside us.
struct EtcdOptions: ParsableArguments {
    @Option(help: "Directory of the etcd members.") var etcd: String
    @Option(help: "Base port of the etcd members.") var etcdPort: Int
    @Option(help: "Name and version of etcd, for the results.") var etcdName: String

    func cluster() throws -> Etcd { try Etcd(folder: etcd, port: etcdPort, name: etcdName) }
}
