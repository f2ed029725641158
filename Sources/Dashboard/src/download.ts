/** Saves the file without its media type, so that the browser never renders it in this origin. */
export function download({ name, content }: { name: string; content: string | Blob }): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
