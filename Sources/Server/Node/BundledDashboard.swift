public import AdminAPI

/// The dashboard bundle of this binary. The executable sets it, so that a new bundle rebuilds no library module.
public enum BundledDashboard {
    @TaskLocal public static var files: [EmbeddedFile] = []
}
