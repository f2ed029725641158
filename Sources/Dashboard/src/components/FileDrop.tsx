import { type ReactElement, useState } from "react";
import { api } from "../api/client";
import type { Schemas } from "../api/schema";
import { useAction } from "../api/useAction";
import { size } from "../format";
import { ErrorNotice } from "./Feedback";

/** Uploads a file that the user drops or chooses. */
export function FileDrop({ onUploaded }: { onUploaded?: (upload: Schemas["Upload"]) => void }): ReactElement {
  const action = useAction();
  const [share, setShare] = useState(0);
  const [isOver, setOver] = useState(false);

  function upload(files: File[]): void {
    const [file] = files;
    if (!file) return;
    void action.run(async () => {
      if (files.length > 1) throw new Error("Drop one file. Pack several files as a zip or tar archive.");
      // A browser hides the response to a request that it has not finished sending.
      const room = await api("GET /api/v1/uploads", { query: { limit: 1 } });
      if (file.size > room.max_upload_bytes)
        throw new Error(`${file.name} has ${size(file.size)}; the limit is ${size(room.max_upload_bytes)}.`);
      if (file.size > room.quota_bytes - room.used_bytes)
        throw new Error(`${file.name} would exceed your quota of ${size(room.quota_bytes)}. Delete older uploads.`);
      setShare(0);
      const stored = await api("POST /api/v1/uploads", { query: { name: file.name }, file, onProgress: setShare });
      onUploaded?.(stored);
    });
  }

  return (
    <>
      <label
        className={isOver ? "drop over" : "drop"}
        onDragOver={(event) => {
          event.preventDefault();
          setOver(true);
        }}
        onDragLeave={() => setOver(false)}
        onDrop={(event) => {
          event.preventDefault();
          setOver(false);
          upload(Array.from(event.dataTransfer.files));
        }}
      >
        Drop a file or an archive here, or choose one
        <input
          type="file"
          onChange={({ target }) => {
            upload(Array.from(target.files ?? []));
            target.value = "";
          }}
        />
      </label>
      {action.isBusy && <progress aria-label="Upload progress" value={share} />}
      <ErrorNotice error={action.error} />
    </>
  );
}
