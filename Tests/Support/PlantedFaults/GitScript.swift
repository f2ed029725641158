/// What a shell does in a folder to give it a history, as a person would have it.
public enum GitScript {
    /// - Parameter steps: may call `commit` with a message; each commit is a day younger than the one before.
    public static func text(_ steps: String, in folder: String) -> String {
        """
        cd '\(folder)' || exit 1
        export GIT_AUTHOR_NAME=A GIT_AUTHOR_EMAIL=a@example.org GIT_COMMITTER_NAME=A GIT_COMMITTER_EMAIL=a@example.org
        day=1
        commit() {
          day=$((day + 1)); date=$(printf '2026-03-%02d 10:00:00 +0000' $day)
          export GIT_AUTHOR_DATE="$date" GIT_COMMITTER_DATE="$date"
          git add -A && git commit -q --allow-empty -m "$1" || exit 1
        }
        \(steps)
        """
    }
}
