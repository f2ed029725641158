import { type DragEvent, type ReactElement, useRef, useState } from "react";
import { type ConversationName, uploadFile } from "../api/files";
import type { FileReference } from "../files";
import { size } from "../format";
import { revealed } from "../json";

/** The cluster's limit for one task or message. */
const mostFiles = 100;

interface Attachment {
  key: number;
  file: File;
}

interface DropTarget {
  onDragOver: (event: DragEvent) => void;
  onDragLeave: () => void;
  onDrop: (event: DragEvent) => void;
}

export interface Attachments {
  list: Attachment[];
  /** The share of the bytes that a running upload has sent. */
  share?: number;
  isOver: boolean;
  /** Properties for the element that takes dropped files. */
  dropTarget: DropTarget;
  add: (files: File[]) => void;
  remove: (attachments: Attachment[]) => void;
  upload: (conversation?: ConversationName) => Promise<FileReference[]>;
}

/** The files that a form will send. They stay in the browser until then, so a removed one leaves nothing behind. */
export function useAttachments(): Attachments {
  const [list, setList] = useState<Attachment[]>([]);
  const [share, setShare] = useState<number>();
  const [isOver, setOver] = useState(false);
  const lastKey = useRef(0);
  // Sending the form again after a failure does not repeat the uploads that have succeeded.
  const uploaded = useRef(new WeakMap<Attachment, FileReference>());

  function add(files: File[]): void {
    const added = files.map((file) => ({ key: ++lastKey.current, file }));
    setList((old) => [...old, ...added]);
  }

  function remove(attachments: Attachment[]): void {
    setList((old) => old.filter((one) => !attachments.includes(one)));
  }

  async function upload(conversation?: ConversationName): Promise<FileReference[]> {
    if (list.length > mostFiles) throw new Error(`${list.length} files are attached; the limit is ${mostFiles}`);
    const references: FileReference[] = [];
    try {
      for (const [place, attachment] of list.entries()) {
        const showProgress = (part: number): void => setShare((place + (part || 0)) / list.length);
        const reference =
          uploaded.current.get(attachment) ?? (await uploadFile(attachment.file, conversation, showProgress));
        uploaded.current.set(attachment, reference);
        references.push(reference);
      }
    } finally {
      setShare(undefined);
    }
    return references;
  }

  // Dragged text keeps its usual effect.
  const hasFiles = (event: DragEvent): boolean => event.dataTransfer.types.includes("Files");
  const dropTarget: DropTarget = {
    onDragOver(event) {
      if (!hasFiles(event)) return;
      event.preventDefault();
      setOver(true);
    },
    onDragLeave: () => setOver(false),
    onDrop(event) {
      setOver(false);
      if (!hasFiles(event) || event.defaultPrevented) return;
      event.preventDefault();
      add(Array.from(event.dataTransfer.files));
    },
  };
  return { list, share, isOver, dropTarget, add, remove, upload };
}

export function AttachButton({ attachments }: { attachments: Attachments }): ReactElement {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button type="button" title="You can also drop files on this form" onClick={() => input.current?.click()}>
        Attach files
      </button>
      <input
        ref={input}
        type="file"
        multiple
        hidden
        onChange={({ target }) => {
          attachments.add(Array.from(target.files ?? []));
          target.value = "";
        }}
      />
    </>
  );
}

export function AttachmentList({
  attachments: { list, share, remove },
}: {
  attachments: Attachments;
}): ReactElement | null {
  if (list.length === 0) return null;
  return (
    <>
      <ul className="files" aria-label="Attachments">
        {list.map((attachment) => (
          <li key={attachment.key} className="file">
            <span className="row">
              <span className="file-name">
                {attachment.file.name} <span className="muted small">{size(attachment.file.size)}</span>
              </span>
              <button
                type="button"
                className="small"
                aria-label={`Remove ${revealed(attachment.file.name)}`}
                disabled={share !== undefined}
                onClick={() => remove([attachment])}
              >
                Remove
              </button>
            </span>
          </li>
        ))}
      </ul>
      {share !== undefined && <progress aria-label="Upload progress" value={share} />}
    </>
  );
}
