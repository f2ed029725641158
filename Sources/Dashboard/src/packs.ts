/** Merges the packs of an agent's directory into one tar archive. It copies their entries, and unpacks nothing. */

declare const DecompressionStream: new (format: "gzip") => TransformStream<Uint8Array, Uint8Array>;

interface TarEntry {
  /** One character for each byte, because a name need not be UTF-8. */
  path: string;
  content: Uint8Array;
  /** The headers and the padded content. */
  blocks: Uint8Array;
}

const blockBytes = 512;
const fields = { name: [0, 100], size: [124, 136], type: [156, 157], prefix: [345, 500] } as const;

function binaryText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

function field(header: Uint8Array, name: keyof typeof fields): string {
  return binaryText(header.subarray(...fields[name])).split("\0")[0] ?? "";
}

/** Each record is `LENGTH NAME=VALUE` and a line feed. */
function extendedHeader(bytes: Uint8Array): Map<string, string> {
  const records = new Map<string, string>();
  let rest = binaryText(bytes);
  for (let length = Number.parseInt(rest, 10); length > 0; length = Number.parseInt(rest, 10)) {
    const record = rest.slice(rest.indexOf(" ") + 1, length - 1);
    const separator = record.indexOf("=");
    records.set(record.slice(0, separator), record.slice(separator + 1));
    rest = rest.slice(length);
  }
  return records;
}

function* entriesOf(archive: Uint8Array): Generator<TarEntry> {
  let start = 0;
  let extended = new Map<string, string>();
  for (let offset = 0; archive[offset]; ) {
    const header = archive.subarray(offset, offset + blockBytes);
    const size = Number(extended.get("size") ?? Number.parseInt(field(header, "size"), 8));
    if (!(size >= 0 && offset + blockBytes + size <= archive.length)) throw new Error("A pack is damaged");
    const content = archive.subarray(offset + blockBytes, offset + blockBytes + size);
    offset += blockBytes * (1 + Math.ceil(size / blockBytes));
    if (field(header, "type") === "x") {
      extended = extendedHeader(content);
      continue;
    }
    const path = extended.get("path") ?? [field(header, "prefix"), field(header, "name")].filter(Boolean).join("/");
    yield { path: path.replace(/\/$/, ""), content, blocks: archive.subarray(start, offset) };
    start = offset;
    extended = new Map();
  }
}

/** The result has the directory `files`. The packs come oldest first. */
export async function mergePacks(packs: Blob[]): Promise<Blob> {
  const tree = new Map<string, Uint8Array>();
  for (const pack of packs) {
    const unzipped = new Response(pack.stream().pipeThrough(new DecompressionStream("gzip")));
    for (const { path, content, blocks } of entriesOf(new Uint8Array(await unzipped.arrayBuffer()))) {
      if (path === "deleted") for (const deleted of binaryText(content).split("\0")) tree.delete(deleted);
      else if (path.startsWith("files/") && !path.split("/").includes("..")) tree.set(path, blocks);
    }
  }
  // tar sets a directory's mode and time once it meets an entry outside it.
  const order = (path: string): string => path.replaceAll("/", "\0");
  const sorted = [...tree].sort(([left], [right]) => (order(left) < order(right) ? -1 : 1));
  return new Blob([...sorted.map(([, blocks]) => blocks), new Uint8Array(2 * blockBytes)]);
}
