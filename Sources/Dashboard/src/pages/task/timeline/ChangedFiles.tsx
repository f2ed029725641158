import type { ReactElement } from "react";
import { api } from "../../../api/client";
import { readPack } from "../../../api/files";
import type { Entry } from "../../../api/journal";
import { useAccount } from "../../../api/session";
import { ActionButton } from "../../../components/Dialog";
import { CodeBlock } from "../../../components/Values";
import { download } from "../../../download";
import { count, size, sum } from "../../../format";
import { revealed } from "../../../json";
import { mergePacks } from "../../../packs";

/** A browser holds the unpacked archive in memory. */
const mostPackBytes = 256 * 2 ** 20;

async function saveDirectory(taskID: string, entry: Entry): Promise<string> {
  const step = entry.step ?? undefined;
  const query = { step, at: entry.name ?? undefined };
  const { packs } = await api("GET /api/v1/tasks/{task_id}/directory", { path: { task_id: taskID }, query });
  const bytes = sum(packs, (pack) => pack.size);
  if (bytes > mostPackBytes) throw new Error(`The directory has ${size(bytes)}. Save it with amas task files`);
  const contents: Blob[] = [];
  for (const { id } of packs) contents.push((await readPack({ task_id: taskID, file_id: id }, step)).blob);
  download({ name: `${taskID}.tar`, content: await mergePacks(contents) });
  return "The directory is saved.";
}

/** What a checkpoint has changed in its agent's directory. */
export function ChangedFiles({ taskID, entry }: { taskID: string; entry: Entry }): ReactElement {
  const { may } = useAccount();
  const paths = entry.changed_files ?? [];
  const unlisted = (entry.changed_file_count ?? 0) - paths.length;
  return (
    <>
      {paths.length > 0 && <CodeBlock label="changed files" text={paths.map((path) => revealed(path)).join("\n")} />}
      {unlisted > 0 && <span className="block">{count(unlisted)} not listed</span>}
      {may("queue:work") && (
        <ActionButton className="small" label="Download the directory" onClick={() => saveDirectory(taskID, entry)} />
      )}
    </>
  );
}
