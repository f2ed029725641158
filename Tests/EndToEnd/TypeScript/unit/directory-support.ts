import * as fs from "node:fs";

/** Describes everything below a directory without times: the mode and text of a file, or the target of a link. */
export function listing(directory, prefix = "") {
  const found = {};
  for (const name of fs.readdirSync(Buffer.from(directory, "latin1"), "latin1")) {
    const path = Buffer.from(`${directory}/${name}`, "latin1");
    const stats = fs.lstatSync(path);
    const mode = (stats.mode & 0o777).toString(8);
    if (stats.isSymbolicLink()) found[prefix + name] = `-> ${fs.readlinkSync(path, "latin1")}`;
    else if (stats.isFile()) found[prefix + name] = `${mode} ${fs.readFileSync(path, "latin1")}`;
    else Object.assign(found, { [prefix + name]: mode }, listing(`${directory}/${name}`, `${prefix}${name}/`));
  }
  return found;
}
