import Egress
import FoundationEssentials
import JSON
import Patches

extension Action {
    /// The name of the action that opens a pull request from a patch.
    public static let proposePatch = "propose_patch"
}

extension GitHubConnector {
    /// The first stage creates a branch that is named after the delivery, and the second is `create_pr`.
    static let proposePatch: Action = Action(
        Action.proposePatch, "Commits a patch to a new branch, and opens a pull request.",
        [
            GitHubRepository.parameter, Field("title", .text, "The title and commit message.", required: true),
            Field("patch", .text, "The content of an agent's `changes.patch`.", required: true),
            Field("base", .text, "The branch to change.", required: true),
            Field("body", .markdown, "The description."), Field("draft", .flag, "Whether to open it as a draft."),
        ]
    ) { input in
        let commit = PatchCommit(
            repository: try GitHubRepository(input), patch: try Patch(parsing: input.required("patch")),
            base: try input.required("base"), branch: "amas-\(input.marker.prefix(16))", message: try title(input))
        guard input.progress != nil else { return Stage(commit.create(), .verifiable(commit.lookup)) }
        var members = input.parameters.objectValue ?? [:]
        members["head"] = commit.branch.json
        var pull = input
        pull.parameters = JSONValue(members: members)
        return Stage(createPullRequest.perform(pull), createPullRequest.recovery(pull))
    }
}

/// Applies a patch to the head of a branch. Only the last request, which creates the new branch, has a visible effect.
private struct PatchCommit: Sendable {
    private struct File: Sendable {
        let path: String
        let content: [UInt8]
        /// Its entry in the old tree; nil for a new file.
        let entry: JSONValue?
    }

    private struct State: Sendable {
        let parent: String
        let rootTree: String
        /// The entries of the trees that were read, by their IDs.
        var trees: [String: [JSONValue]] = [:]
        var files: [File] = []
    }

    private static let regularModes: [JSONValue?] = ["100644", "100755"]

    let repository: GitHubRepository
    let patch: Patch
    let base: String
    let branch: String
    let message: String

    private var finished: Step { .next(["branch": branch.json]) }

    var lookup: Step {
        .read(repository.get("/branches/\(branch)", expecting: [404])) { $0.status == 404 ? .absent : finished }
    }

    func create() -> Step {
        .read(repository.get("/branches/\(PercentEncoding.encode(base))")) { response in
            // Gitea has other names, and takes a commit's ID for its tree.
            guard
                let parent = GitHubRepository.commit(
                    response.json.text("commit.sha") ?? response.json.text("commit.id"))
            else { return .refused("parameters.base is not a branch") }
            return nextFile(State(parent: parent, rootTree: response.json.text("commit.commit.tree.sha") ?? parent))
        }
    }

    private func nextFile(_ state: State) -> Step {
        guard let file = patch.files.dropFirst(state.files.count).first else {
            return repository.config.isGitea ? commitToGitea(state) : .checking { try commitToGitHub(state) }
        }
        return find(file, at: PatchPath.components(file.path), in: state.rootTree, state)
    }

    /// Walks the trees, because only they show a file's mode and whether a name on its path is a link.
    private func find(_ file: FilePatch, at names: [String], in tree: String, _ state: State) -> Step {
        guard let entries = state.trees[tree] else {
            return .read(repository.get("/git/trees/\(PercentEncoding.encode(tree))")) { response in
                guard let entries = response.json["tree"]?.arrayValue, response.json["truncated"] != true else {
                    return .refused("a directory above \(file.path) cannot be listed completely")
                }
                var state = state
                state.trees[tree] = entries
                return find(file, at: names, in: tree, state)
            }
        }
        guard let entry = entries.first(where: { $0.text("path") == names[0] }), let id = entry.text("sha") else {
            return add(file, original: nil, entry: nil, to: state)
        }
        if names.count > 1, entry["type"] == "tree" { return find(file, at: Array(names.dropFirst()), in: id, state) }
        guard names.count == 1, Self.regularModes.contains(entry["mode"]) else {
            return .refused("\(file.path) is not a regular file, or is below a link")
        }
        return .read(repository.get("/git/blobs/\(PercentEncoding.encode(id))").unrecorded) { response in
            let encoded = response.json["content"]?.stringValue?.filter { !$0.isWhitespace }
            guard let bytes = encoded.flatMap({ Data(base64Encoded: $0) }) else {
                return .refused("\(file.path) cannot be read")
            }
            return add(file, original: Array(bytes), entry: entry, to: state)
        }
    }

    private func add(_ file: FilePatch, original: [UInt8]?, entry: JSONValue?, to state: State) -> Step {
        .checking {
            var state = state
            state.files.append(File(path: file.path, content: try file.applied(to: original), entry: entry))
            return nextFile(state)
        }
    }

    private func commitToGitHub(_ state: State) throws -> Step {
        let entries = try state.files.map { file -> JSONValue in
            guard let text = String(validating: file.content, as: UTF8.self) else {
                throw Refusal("\(file.path) is not UTF-8")
            }
            return [
                "path": file.path.json, "mode": file.entry?["mode"] ?? "100644", "type": "blob", "content": text.json,
            ]
        }
        let tree: JSONValue = ["base_tree": state.rootTree.json, "tree": .array(entries)]
        return .write(repository.send(.post, "/git/trees", tree).unrecorded) { created in
            let commit: JSONValue = [
                "message": message.json, "tree": created.json["sha"] ?? .null, "parents": [state.parent.json],
            ]
            return .write(repository.send(.post, "/git/commits", commit)) { created in
                let ref: JSONValue = ["ref": .string("refs/heads/\(branch)"), "sha": created.json["sha"] ?? .null]
                return .write(repository.send(.post, "/git/refs", ref)) { _ in finished }
            }
        }
    }

    private func commitToGitea(_ state: State) -> Step {
        let files = state.files.map { file in
            JSONValue.compact([
                "operation": .string(file.entry == nil ? "create" : "update"), "path": file.path.json,
                "sha": file.entry?["sha"], "content": Data(file.content).base64EncodedString().json,
            ])
        }
        let change: JSONValue = [
            "branch": base.json, "new_branch": branch.json, "message": message.json, "files": .array(files),
        ]
        return .write(repository.send(.post, "/contents", change).unrecorded) { _ in finished }
    }
}

extension PlatformRequest {
    fileprivate var unrecorded: PlatformRequest {
        var request = self
        request.recordsBodies = false
        return request
    }
}
