import type { Browser, Page } from "playwright-core";

export const board: string;
export const scratch: string;
export const skip: string | false;

export function fixture(name: string): object;
export function pageFile(name: string, trace: object, options?: { gzip?: boolean }): string;
export function launch(): Promise<Browser>;
export function open(
  browser: Browser,
  url: string,
  options?: { width?: number; height?: number; colorScheme?: "light" | "dark" },
): Promise<{ page: Page; seen: { errors: string[]; requests: string[] }; close: () => Promise<void> }>;
export function keep(page: Page, name: string): Promise<void>;
export function serious(page: Page): Promise<void>;
