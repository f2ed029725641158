import CLI

await runCommandLine(commit: buildCommit, dashboard: dashboardFiles, projectFiles: projectFiles)
