// Exporting a run: as a link, Markdown, Mermaid, a Rust test, a file or an image.

import { markdown, mermaid, rustTest } from "../core/export.ts";
import { culprits } from "../core/culprits.ts";
import { reasons } from "../core/places.ts";
import { visible } from "../core/visible.ts";
import { claimWords, groupOf, outcome, shell } from "../core/words.ts";
import * as api from "./api.ts";
import { clip } from "./drawing.tsx";
import { canReplay, needsModel } from "./model.tsx";
import { scene, textWidth, type Scene } from "./scene.ts";
import type { Trace } from "../core/itf.ts";
import { address, copy, say, shownVars, trace } from "./store.ts";

/** Copies the URL of this view. */
export const copyLink = (): Promise<void> => copy(address(), "link");
/** Copies the run as Markdown. */
export const copyMarkdown = async (): Promise<void> => {
  if (trace.value) await copy(markdown(trace.value, api.served ? address() : undefined, shownVars.value), "Markdown");
};

// Fetches the Rust regression test. The server generates it, because only the server has the model. An
// exported page may have the test embedded.
async function test(t: Trace): Promise<string> {
  return rustTest(t) ?? (canReplay.value ? api.rustTest(t.id) : Promise.reject(new Error(needsModel(t))));
}

async function copyTest(): Promise<void> {
  try {
    if (trace.value) await copy(await test(trace.value), "Rust test");
  } catch (e) {
    say((e as Error).message);
  }
}

function save(name: string, type: string, content: BlobPart): void {
  const a = document.createElement("a");
  a.href = URL.createObjectURL(new Blob([content], { type }));
  a.download = name;
  a.click();
  setTimeout(() => URL.revokeObjectURL(a.href), 10_000);
}

const fileName = (end: string): string =>
  `${(trace.value?.id || trace.value?.check.model || "trace").replace(/[^\w.-]+/g, "-")}.${end}`;

function warnOfSource(t: Trace): void {
  if (t.excerpts.size > 0) say("The saved file contains source code, with comments.");
}

function saveItf(): void {
  if (trace.value === null) return;
  save(fileName("itf.json"), "application/json", `${JSON.stringify(trace.value.raw)}\n`);
  warnOfSource(trace.value);
}

// Saves a copy of this page, with its styles and script, and with the open trace embedded.
export async function savePage(): Promise<void> {
  const t = trace.value;
  if (t === null) return;
  const rust_test = await test(t).catch(() => undefined);
  const copyOf = document.documentElement.cloneNode(true) as HTMLElement;
  copyOf.querySelector("#app")?.replaceChildren();
  const data = copyOf.querySelector("#trace");
  if (data) {
    data.removeAttribute("data-encoding");
    data.textContent = JSON.stringify({
      ...t.raw,
      ...(t.foreign ? {} : { harness: { ...(t.raw["harness"] as object), rust_test } }),
    }).replace(/</g, "\\u003c");
  }
  const csp = copyOf.querySelector("meta[http-equiv]");
  csp?.setAttribute("content", (csp.getAttribute("content") ?? "").replace(/connect-src [^;]*/, "connect-src 'none'"));
  save(fileName("html"), "text/html", `<!doctype html>\n${copyOf.outerHTML}\n`);
  warnOfSource(t);
}

/** The space for actor and property names, and for the title, in an exported image. */
const NAMES = 130;
const TITLE = 72;
const LOOKS = [
  "fill",
  "stroke",
  "stroke-width",
  "stroke-dasharray",
  "stroke-linejoin",
  "paint-order",
  "opacity",
  "font-size",
  "font-family",
  "font-weight",
];

function diagramSvg(): string | null {
  const svg = document.querySelector<SVGSVGElement>("svg.picture");
  const s = scene.value;
  const t = trace.value;
  if (svg === null || s === null || t === null) return null;
  const out = svg.cloneNode(true) as SVGSVGElement;
  out.setAttribute("xmlns", "http://www.w3.org/2000/svg");
  // An exported image has no style sheet, so the computed styles are copied into every element.
  const from = [svg, ...svg.querySelectorAll("*")];
  const to = [out, ...out.querySelectorAll("*")];
  from.forEach((el, i) => {
    const style = getComputedStyle(el);
    for (const p of LOOKS) to[i]?.setAttribute(p, style.getPropertyValue(p));
    to[i]?.removeAttribute("class");
  });
  title(out, svg.viewBox.baseVal, s, t);
  return new XMLSerializer().serializeToString(out);
}

// Adds the verdict and the lane names to an exported image. On the page they are HTML outside the SVG.
function title(out: SVGSVGElement, seen: DOMRect, s: Scene, t: Trace): void {
  const page = getComputedStyle(document.body);
  const add = (name: string, looks: Record<string, string | number>, text = ""): Element => {
    const el = document.createElementNS("http://www.w3.org/2000/svg", name);
    for (const [key, value] of Object.entries(looks)) el.setAttribute(key, String(value));
    el.textContent = visible(text);
    return el;
  };
  const names = s.vertical ? 0 : NAMES;
  const along = s.vertical ? seen.width : Math.min(seen.width, s.plan.along - seen.x);
  const frame = {
    x: seen.x - names,
    y: seen.y - TITLE,
    width: Math.max(along + names, 560),
    height: seen.height + TITLE,
  };
  const write = (x: number, y: number, size: number, weight: number, text: string) =>
    add(
      "text",
      { x, y, fill: page.color, "font-family": page.fontFamily, "font-size": size, "font-weight": weight },
      text,
    );
  out.setAttribute("viewBox", `${frame.x} ${frame.y} ${frame.width} ${frame.height}`);
  out.setAttribute("width", String(frame.width));
  out.setAttribute("height", String(frame.height));
  out.prepend(add("rect", { ...frame, fill: page.backgroundColor }));
  const result = t.check.verdict === "" ? "" : `${outcome(t.check.verdict, groupOf(t.check)).word}: `;
  out.append(write(frame.x + 8, frame.y + 20, 14, 700, `${result}${claimWords(t)}`));
  out.append(write(frame.x + 8, frame.y + 37, 11, 400, clip(reasons(t), frame.width / 6)));
  if (s.vertical) {
    for (const { name, size, start } of [
      ...s.plan.lanes.map((lane) => ({ ...lane, start: s.axis + lane.top })),
      ...s.rows,
    ]) {
      const text = write(
        start + size / 2,
        seen.y - 6,
        Math.min(12, (11 * size) / textWidth(name, 12, true)),
        700,
        name,
      );
      out.appendChild(text).setAttribute("text-anchor", "middle");
    }
    return;
  }
  for (const lane of s.plan.lanes)
    out.append(
      write(
        frame.x + 8,
        s.axis + lane.across + 4,
        13,
        700,
        lane.name + (culprits(t).actors.has(lane.id) ? (culprits(t).waiting ? " waits" : " ✗") : ""),
      ),
    );
  for (const row of s.rows)
    if (row.kind !== "quiet") out.append(write(frame.x + 8, row.start + row.size / 2 + 4, 11, 400, clip(row.name, 20)));
}

function saveSvg(): void {
  const text = diagramSvg();
  if (text !== null) save(fileName("svg"), "image/svg+xml", text);
}

function savePng(): void {
  const text = diagramSvg();
  if (text === null) return;
  const image = new Image();
  image.onload = () => {
    const canvas = document.createElement("canvas");
    canvas.width = image.width * 2;
    canvas.height = image.height * 2;
    const ctx = canvas.getContext("2d");
    if (!ctx) return;
    ctx.fillStyle = getComputedStyle(document.body).backgroundColor;
    ctx.fillRect(0, 0, canvas.width, canvas.height);
    ctx.drawImage(image, 0, 0, canvas.width, canvas.height);
    canvas.toBlob((blob) => blob && save(fileName("png"), "image/png", blob));
  };
  image.onerror = () => say("The browser cannot draw this diagram as a PNG file.");
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(text)}`;
}

/** The ways to export `t`, each with its text. */
export function exportsOf(t: Trace): Record<string, false | (() => unknown)> {
  const hasTest = t.check.verdict === "violated" && (canReplay.value || rustTest(t) !== undefined);
  return {
    "copy as Rust test": hasTest && copyTest,
    "copy link (y)": copyLink,
    "copy as Markdown (Y)": copyMarkdown,
    "copy replay command (r)": t.check.replay.length > 0 && (() => copy(shell(t.check.replay), "replay command")),
    "copy Mermaid diagram": () => copy(mermaid(t).join("\n"), "diagram"),
    "save page for offline use": savePage,
    "save trace (ITF)": saveItf,
    "save diagram (SVG)": saveSvg,
    "save diagram (PNG)": savePng,
  };
}
