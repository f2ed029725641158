import { Fragment, type ReactElement, useEffect, useLayoutEffect, useRef, useState } from "react";
import { api } from "../../api/client";
import { isFinished, type Progress, type Task, useTaskPermission } from "../../api/resources";
import { type Block, useStream } from "../../api/stream";
import { ErrorNotice } from "../../components/Feedback";
import { Files } from "../../components/Files";
import { Card } from "../../components/Layout";
import { type Message, MessageBox } from "../../components/MessageBox";

interface Props {
  task: Task;
  progress?: Progress;
  /** Called after new items. A wait often follows them, and no event announces it. */
  onChange: () => void;
}

/** Within this distance of its end, the view follows new items. */
const followPixels = 40;

/** What the task's agents emit, and a box for the messages that they wait for. */
export function StreamCard({ task, progress, onChange }: Props): ReactElement | null {
  const mayFor = useTaskPermission();
  const maySend = mayFor("task:execute", task);
  const mayRead = maySend || mayFor("task:cancel", task) || mayFor("task:approve", task);
  const { blocks, isCut, error, addSent } = useStream(
    task.task_id,
    mayRead ? task.execution_metadata.attempt : undefined,
  );
  const topics = useLastTopics(progress?.topics ?? []);
  const notify = useRef(onChange);
  useEffect(() => {
    if (blocks.length > 0) notify.current();
  }, [blocks]);

  async function send({ text, topic, value, files }: Message, idempotencyKey: string): Promise<void> {
    // The agent's reply can arrive before the response.
    const withdraw = addSent(idempotencyKey, text, files);
    const body = { topic, value: files.length > 0 ? { value, files } : value };
    try {
      await api("POST /api/v1/tasks/{task_id}/messages", { path: { task_id: task.task_id }, body, idempotencyKey });
    } catch (cause) {
      withdraw();
      throw cause;
    }
  }

  const hasBox = maySend && topics.length > 0 && !isFinished(task.status);
  // The report has the final text of the agents that nodes run.
  const isInReport =
    task.status === "completed" &&
    blocks.every(({ text, withFiles }) => !withFiles && task.output?.includes(text.trim()));
  if (!hasBox && (blocks.length === 0 || isInReport)) return null;
  return (
    <Card title="Stream" note={isCut && "Earlier items are not shown."}>
      <div className="stack">
        {blocks.length > 0 && <Blocks blocks={blocks} namesSteps={(progress?.steps.length ?? 1) > 1} />}
        <ErrorNotice error={error} />
        {hasBox && <MessageBox topics={topics} onSend={send} />}
      </div>
    </Card>
  );
}

/** The box stays while the agent works on a message, because the cluster keeps one that is sent early. */
function useLastTopics(awaited: string[]): string[] {
  const [topics, setTopics] = useState(awaited);
  if (awaited.length > 0 && JSON.stringify(awaited) !== JSON.stringify(topics)) setTopics(awaited);
  return topics;
}

function Blocks({ blocks, namesSteps }: { blocks: Block[]; namesSteps: boolean }): ReactElement {
  const view = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) view.current?.scrollTo(0, view.current.scrollHeight);
  });
  return (
    <div
      ref={view}
      className="transcript"
      role="log"
      aria-label="Emitted items"
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < followPixels;
      }}
    >
      {blocks.map(({ key, kind, text, withFiles, step }, index) => (
        <Fragment key={key}>
          {namesSteps && step && step !== blocks[index - 1]?.step && <p className="muted small">{step}</p>}
          {text && <p className={`emitted-${kind}`}>{text}</p>}
          <Files value={withFiles} className={kind === "sent" ? "sent" : ""} />
        </Fragment>
      ))}
    </div>
  );
}
