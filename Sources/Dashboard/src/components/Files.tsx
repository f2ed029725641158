import { type ReactElement, useEffect, useRef, useState } from "react";
import { readFile } from "../api/files";
import { type ApiError, asApiError } from "../api/http";
import { useAction } from "../api/useAction";
import { download } from "../download";
import { filesIn, type NamedFile, rasterTypes } from "../files";
import { size } from "../format";
import { revealed } from "../json";
import { describe } from "./Feedback";

/** More files are listed only on request. */
const listedFiles = 24;
/** A larger image is only offered as a download. */
const largestImageBytes = 25 << 20;

/** The files that a value names: raster images are shown, and all are offered as downloads. */
export function Files({ value, className = "" }: { value: unknown; className?: string }): ReactElement | null {
  const [showsAll, setShowsAll] = useState(false);
  const files = filesIn(value);
  if (files.length === 0) return null;
  const listed = showsAll ? files : files.slice(0, listedFiles);
  return (
    <ul className={`files ${className}`} aria-label="Files">
      {listed.map((file) => (
        <StoredFile key={file.id} file={file} />
      ))}
      {listed.length < files.length && (
        <li>
          <button type="button" className="small" onClick={() => setShowsAll(true)}>
            Show all {files.length} files
          </button>
        </li>
      )}
    </ul>
  );
}

interface Preview {
  url?: string;
  error?: ApiError;
}

/** Loads an image once its element is in view. */
function usePreview(file: NamedFile, element: { current: Element | null }): Preview {
  const [preview, setPreview] = useState<Preview>({});
  const { id } = file;
  const isImage = rasterTypes.includes(file.media_type) && (file.size ?? 0) <= largestImageBytes;
  useEffect(() => {
    if (!isImage || !element.current) return;
    const abort = new AbortController();
    let url: string | undefined;

    async function load(): Promise<void> {
      try {
        const { blob } = await readFile(id, abort.signal);
        if (abort.signal.aborted || !rasterTypes.includes(blob.type)) return;
        url = URL.createObjectURL(blob);
        setPreview({ url });
      } catch (cause) {
        if (!abort.signal.aborted) setPreview({ error: asApiError(cause) });
      }
    }

    const observer = new IntersectionObserver((entries) => {
      if (!entries.some((entry) => entry.isIntersecting)) return;
      observer.disconnect();
      void load();
    });
    observer.observe(element.current);
    return () => {
      observer.disconnect();
      abort.abort();
      if (url) URL.revokeObjectURL(url);
    };
  }, [id, isImage, element]);
  return isImage ? preview : {};
}

function StoredFile({ file }: { file: NamedFile }): ReactElement {
  const element = useRef<HTMLLIElement>(null);
  const preview = usePreview(file, element);
  const [isUndecodable, setUndecodable] = useState(false);
  const [isSaved, setSaved] = useState(false);
  const action = useAction();
  const name = revealed(file.name || file.id);
  const error = action.error ?? (isSaved ? undefined : preview.error);

  async function save(): Promise<void> {
    const content = await readFile(file.id);
    download({ name: content.name ?? name, content: content.blob });
    setSaved(true);
  }

  return (
    <li ref={element} className="file">
      {preview.url && !isUndecodable && <img src={preview.url} alt={name} onError={() => setUndecodable(true)} />}
      <span className="row">
        <span className="file-name">
          <span className="block">{name}</span>
          <span className="muted small">
            {file.media_type}
            {file.size !== undefined && ` · ${size(file.size)}`}
          </span>
        </span>
        <button
          type="button"
          className="small"
          aria-label={`Download ${name}`}
          aria-disabled={action.isBusy}
          onClick={() => action.run(save)}
        >
          Download
        </button>
      </span>
      {isUndecodable && <span className="muted small">The browser cannot display this image.</span>}
      {error && (
        <span className="error small" role="status">
          {describe(error)}
        </span>
      )}
    </li>
  );
}
