import type { ReactElement } from "react";
import { read } from "../../api/client";
import type { AgentResult } from "../../api/resources";
import { ActionButton } from "../../components/Dialog";
import { Card } from "../../components/Layout";
import { ReadableValue } from "../../components/ReadableValue";
import { download } from "../../download";
import { size } from "../../format";

interface Props {
  taskID: string;
  step: string;
  result: AgentResult;
}

/** The value that a worker returned. A value in the file store is only offered as a download. */
export function WorkerResult({ taskID, step, result: { summary, data, data_file } }: Props): ReactElement {
  async function save(): Promise<undefined> {
    const content = await read("GET /api/v1/tasks/{task_id}/data", { path: { task_id: taskID }, query: { step } });
    download({ name: `${taskID}-${step}.json`, content: `${content}` });
    return undefined;
  }
  return (
    <Card
      title={`Result of ${step}`}
      note={summary}
      actions={<ActionButton className="small" label="Download" subject={`the result of ${step}`} onClick={save} />}
    >
      {data_file ? (
        <p>This result has {size(Number(data_file.bytes))}, which is too large to show here.</p>
      ) : (
        <ReadableValue label={`result of ${step}`} value={data} />
      )}
    </Card>
  );
}
