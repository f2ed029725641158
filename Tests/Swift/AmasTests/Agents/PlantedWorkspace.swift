import AgentRuntime
import Foundation
import JSON
import PlantedFaults

/// The folder that a node's agents may read, with a project for each of them that has faults, and one that has none.
struct PlantedWorkspace {
    let folder: String

    /// Writes a project into a folder of its own.
    @discardableResult
    func add(_ project: PlantedProject, as name: String) throws -> PlantedProject {
        let moved = project.moved(to: name)
        for (path, text) in moved.files {
            let file = URL(fileURLWithPath: "\(folder)/\(path)")
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        return moved
    }

    func assignments() async throws -> [Assignment] {
        var assignments: [Assignment] = []
        func assign(_ agent: String, _ faulty: PlantedProject, _ clean: PlantedProject, file: String? = nil) throws {
            for (name, project) in [("\(agent)/faulty", faulty), ("\(agent)/clean", clean)] {
                let target = file.map { "\(name)/\($0)" } ?? name
                assignments.append(
                    Assignment(
                        agent: AgentID(rawValue: agent), target: target, planted: try add(project, as: name).planted))
            }
        }
        try assign("code_analysis", CodeFaults.app, CodeFaults.clean)
        try assign("performance_agent", PerformanceSamples.neglected, PerformanceSamples.healthy)
        try assign("documentation_agent", DocumentationFaults.cart, WellDocumentedProject.project)
        try assign("testing_agent", TestingFaults.cart, WellTestedProject.project)
        try assign("deployment_agent", DeploymentFaults.shop, DeploymentExample.shop)
        try assign("data_agent", OrderTable.faulty, OrderTable.clean, file: "orders.csv")
        try assign("api_agent", APIDocuments.service, APIDocuments.carefulService, file: "api.yaml")
        try assign("monitoring_agent", MonitoringFaults.alerts, MonitoringExample.alerts)
        let others = try add(DeploymentFaults.others, as: "deployment_agent/others")
        assignments.append(
            Assignment(agent: "deployment_agent", target: "deployment_agent/others", planted: others.planted))
        let weak = try add(SecurityFaults.project, as: "security_expert")
        assignments.append(
            Assignment(
                agent: "security_expert", target: "security_expert",
                parameters: ["advisories": .string("security_expert/\(SecurityFaults.advisories)")],
                planted: weak.planted))
        try await run(GitScript.text(DocumentationFaults.history, in: "\(folder)/documentation_agent/faulty"))
        return assignments + (try webhooks())
    }

    /// Recorded requests, most of which a receiver had to refuse.
    private func webhooks() throws -> [Assignment] {
        let folder = "integration_agent"
        try add(PlantedProject(["secret": RecordedFaults.secret + "\n"]), as: folder)
        return try RecordedFaults.all.map { request in
            let project = try add(request.project, as: folder)
            return Assignment(
                agent: "integration_agent", target: "\(folder)/\(request.name)",
                parameters: [
                    "platform": .string(request.platform), "secret_file": .string("\(folder)/secret"),
                    "received_at": .string("\(RecordedFaults.time + 2)"),
                ], planted: project.planted)
        }
    }

    private func run(_ script: String) async throws {
        let shell = try BinaryProcess(["-c", script], executable: "/bin/sh")
        guard await shell.wait() == 0 else { throw TestNodes.Failure(description: "git: \(shell.error)") }
    }
}
