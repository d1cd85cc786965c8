// The JSX factory for the bundler. It takes children as arguments, which gives a smaller bundle than passing
// them as a prop. All text passes through it, so no view can forget to escape a label, a log line or a value.

import { type ComponentChildren, createElement } from "preact";
import { visible } from "../core/visible.ts";

export { Fragment } from "preact";

const shown = (child: unknown): unknown =>
  typeof child === "string" ? visible(child) : Array.isArray(child) ? child.map(shown) : child;

export function h(type: string, props: Record<string, unknown> | null, ...children: unknown[]) {
  // A component's props are data, and an input's value is the user's own text.
  if (typeof type === "string" && props !== null) {
    for (const name in props) {
      const value = props[name];
      if (typeof value === "string" && name !== "value") props[name] = visible(value);
    }
  }
  return createElement(type, props, ...(children.map(shown) as ComponentChildren[]));
}
