export function illegibleText(): string[];
