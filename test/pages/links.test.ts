import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "ava";

const root = join(import.meta.dirname, "../..");

function prose(file: string): string {
  return readFileSync(file, "utf8").replaceAll(/^```.*?^```/gms, "");
}

function anchorsOf(file: string): string[] {
  return [...prose(file).matchAll(/^#+ (.*)/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

function leadsSomewhere(page: string, link: string): boolean {
  const [path = "", anchor] = link.split("#");
  const target = path === "" ? page : join(dirname(page), path);
  return existsSync(target) && (anchor === undefined || anchorsOf(target).includes(anchor));
}

test("every link between pages leads to a file, and to a heading of it", (t) => {
  const links = globSync(["*.md", "docs/**/*.md", "test/**/*.md"], { cwd: root }).flatMap((page) => {
    const text = prose(join(root, page)).replaceAll(/`[^`]*`/g, "");
    return [...text.matchAll(/\]\(([^):\s]+)\)/g)].map(([, link = ""]) => ({ page, link }));
  });
  t.true(links.length > 100);
  t.deepEqual(
    links.filter(({ page, link }) => !leadsSomewhere(join(root, page), link)),
    [],
  );
});
