import CLI

await runCommandLine(commit: buildCommit)
