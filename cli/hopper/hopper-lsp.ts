/** `juno hopper lsp`: a language server on stdin and stdout. */
import { isUtf8 } from "node:buffer";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import {
  createConnection,
  type Diagnostic,
  DiagnosticSeverity,
  type Location,
  type Range,
  TextDocumentSyncKind,
  TextDocuments,
  type TextEdit,
} from "vscode-languageserver/node";
import { TextDocument } from "vscode-languageserver-textdocument";
import { sourceFinder } from "../../client/find-source.ts";
import type { Span } from "../../hopper/syntax/tree.ts";
import { type Analysis, analyse, definitionAt, hoverAt } from "../../hopper/tools/analysis.ts";
import { formatModule } from "../../hopper/tools/format-module.ts";
import { obstaclesToFormatting } from "../../hopper/tools/layout-warnings.ts";
import type { Source } from "../../hopper/tools/load-modules.ts";
import type { Context } from "../context.ts";

type Documents = TextDocuments<TextDocument>;

/** Keystrokes within this time share one check. */
const pauseMs = 100;

export function hopperLsp(this: Context): void {
  const connection = createConnection(this.process.stdin, this.process.stdout);
  const documents: Documents = new TextDocuments(TextDocument);
  // A change can break or fix any open module that imports the changed one.
  const checkAll = (): void => {
    for (const document of documents.all()) {
      const { uri, version } = document;
      void connection.sendDiagnostics({ uri, version, diagnostics: diagnosticsOf(documents, document) });
    }
  };
  const check = setTimeout(checkAll, pauseMs);
  documents.onDidChangeContent(() => check.refresh());
  documents.onDidSave(() => check.refresh());
  documents.onDidClose(({ document }) => {
    void connection.sendDiagnostics({ uri: document.uri, diagnostics: [] });
    check.refresh();
  });
  connection.onInitialize(() => ({
    serverInfo: { name: "hopper" },
    capabilities: {
      textDocumentSync: { openClose: true, save: true, change: TextDocumentSyncKind.Incremental },
      hoverProvider: true,
      definitionProvider: true,
      documentFormattingProvider: true,
    },
  }));
  connection.onHover(({ textDocument, position }) => {
    const document = documents.get(textDocument.uri);
    const value = document && hoverAt(analysisOf(documents, document), document.offsetAt(position));
    return value === undefined ? null : { contents: { language: "hopper", value } };
  });
  connection.onDefinition(({ textDocument, position }) => {
    const document = documents.get(textDocument.uri);
    const found = document && definitionAt(analysisOf(documents, document), document.offsetAt(position));
    return found?.source ? locationOf(documents, found.source, found.span) : null;
  });
  connection.onDocumentFormatting(({ textDocument }) => {
    const document = documents.get(textDocument.uri);
    return document === undefined ? [] : formatted(document);
  });
  documents.listen(connection);
  connection.listen();
}

/** A byte order mark becomes a blank, so that offsets stay the same. */
function sourceOf(document: TextDocument): Source {
  return { file: fileOf(document.uri), text: document.getText().replace(/^\ufeff/, " ") };
}

/** Editors also send `file:/path`, and leave a `%` as it is. A URI that names no local file stands for itself. */
function fileOf(uri: string): string {
  if (!/^file:/i.test(uri)) return uri;
  try {
    return fileURLToPath(uri.replace(/(?:%[\da-f]{2})+|%/gi, (run) => (isUtf8Escape(run) ? run : encodeURI(run))));
  } catch {
    return uri;
  }
}

function isUtf8Escape(run: string): boolean {
  return run !== "%" && isUtf8(Buffer.from(run.replaceAll("%", ""), "hex"));
}

function openDocument(documents: Documents, { file }: Source): TextDocument | undefined {
  return documents.all().find((one) => resolve(sourceOf(one).file) === resolve(file));
}

/** Imports are found as by `juno hopper check`, but with the editor's unsaved texts. */
function analysisOf(documents: Documents, document: TextDocument): Analysis {
  return analyse(sourceOf(document), (path, user) => {
    const saved = sourceFinder()(path, user);
    if (saved === undefined) return sourceFinder(documents.all().map(sourceOf))(path, user);
    const open = openDocument(documents, saved);
    return open === undefined ? saved : sourceOf(open);
  });
}

function rangeOf(document: TextDocument, { start, end }: Span): Range {
  return { start: document.positionAt(start), end: document.positionAt(end) };
}

function diagnosticsOf(documents: Documents, document: TextDocument): Diagnostic[] {
  const { diagnostics, warnings } = analysisOf(documents, document);
  const all = [
    ...diagnostics.map((one) => ({ ...one, severity: DiagnosticSeverity.Error })),
    ...warnings.map((one) => ({ ...one, severity: DiagnosticSeverity.Warning })),
  ];
  return all.map(({ code, message, span, expected, hint, related, severity }) => ({
    range: rangeOf(document, span),
    severity,
    source: "hopper",
    code,
    message: [message, expected && `expected: ${expected}`, hint && `hint: ${hint}`].filter(Boolean).join("\n"),
    relatedInformation: related.map((one) => ({
      location: { uri: document.uri, range: rangeOf(document, one.span) },
      message: one.message,
    })),
  }));
}

/** Null for a standard module that is derived from another one, and has no file. */
function locationOf(documents: Documents, source: Source, span: Span): Location | null {
  const open = openDocument(documents, source);
  if (open === undefined && !existsSync(source.file)) return null;
  const document = open ?? TextDocument.create(pathToFileURL(source.file).href, "hopper", 0, source.text);
  return { uri: document.uri, range: rangeOf(document, span) };
}

function formatted(document: TextDocument): TextEdit[] {
  const { text } = sourceOf(document);
  const newText = formatModule(text) ?? text;
  if (obstaclesToFormatting(text, newText).length > 0) return [];
  return newText === text ? [] : [{ range: rangeOf(document, { start: 0, end: text.length }), newText }];
}
