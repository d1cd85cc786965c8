// Text of secondary importance.

import type { ComponentChildren } from "preact";

interface Props {
  children: ComponentChildren;
}

/** A part of a line. */
export const Muted = ({ children }: Props) => <span class="muted">{children}</span>;

/** A paragraph. */
export const Aside = ({ children }: Props) => <p class="muted">{children}</p>;
