// The counterpart of node.ts for browsers. A page has no files, so it never finds the mark that a
// restore leaves beside a vault.

export function statSync(): undefined {}

export function rmSync(): void {}

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, 0))
}
