import ClusterState

public enum Version {
    static let number = "0.1.0"
    /// The newest machine version that this software applies.
    public static let machine = ClusterState.supportedMachineVersion
    public static var text: String { "amas \(number) (machine version \(machine))" }
}
