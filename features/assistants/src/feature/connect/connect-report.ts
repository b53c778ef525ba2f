// What "myelin connect" says about the files of clients: before it asks, and when it is done.

import type { Output } from '@myelin/command'
import type { ClientPlan, FileChange } from './file-changes.ts'

export function showPlans(
  plans: readonly ClientPlan[],
  output: Output,
  { isUndone, hasLines }: { readonly isUndone: boolean; readonly hasLines: boolean },
): void {
  for (const { client, changes, refusals } of output.isJson ? [] : plans) {
    if (changes.length + refusals.length === 0) output.note(`${client.title}: nothing to change`)
    for (const { path, reason } of refusals)
      output.note(`${client.title}: cannot edit ${path}: ${reason}`)
    for (const change of changes) {
      const { path, places, after } = change
      const verb = after === undefined ? 'delete' : isUndone ? 'remove from' : 'add to'
      const where = after === undefined ? '' : `: ${places.join(', ')}`
      output.note(`${client.title}: ${verb} ${path}${where}`)
      if (hasLines) for (const line of changedLines(change)) output.note(`  ${line}`)
    }
  }
}

/** The part of the result with `--json` that is about the clients. */
export function clientsDocument(plans: readonly ClientPlan[]): object[] {
  return plans.map(({ client, changes, refusals }) => ({
    client: client.name,
    files: changes.map(({ path }) => path),
    ...(refusals.length > 0 && { refused: refusals }),
    reach: client.reach,
    ...(client.next !== undefined && { next: client.next }),
  }))
}

/** For a client with a refusal: what was done all the same, and what was not. */
export function refusalLines({ client, changes, refusals }: ClientPlan, state: string): string[] {
  return [
    `${client.title}: ${state}`,
    ...refusals.map(({ path, reason }) => `  ${path} was not changed: ${reason}`),
    ...changes.map(({ path }) => `  ${path} was changed`),
    '  Correct this, then run the command again.',
  ]
}

export function exitCodeOf(plans: readonly ClientPlan[]): number {
  return plans.some(({ refusals }) => refusals.length > 0) ? 1 : 0
}

/** The lines that a change adds and removes, each with its sign. A comma alone is no change. */
function changedLines({ before = '', after = '' }: FileChange): string[] {
  const [old, fresh] = [before, after].map((text) => text.split(/\r?\n/)) as [string[], string[]]
  const onlyIn = (lines: string[], others: string[]) => {
    const counts = new Map<string, number>()
    const bare = (line: string) => line.replace(/,\s*$/, '')
    for (const line of others) counts.set(bare(line), (counts.get(bare(line)) ?? 0) + 1)
    return lines.filter((line) => {
      const count = counts.get(bare(line)) ?? 0
      counts.set(bare(line), count - 1)
      return count <= 0 && line.trim() !== ''
    })
  }
  return [
    ...onlyIn(old, fresh).map((line) => `- ${line}`),
    ...onlyIn(fresh, old).map((line) => `+ ${line}`),
  ]
}
