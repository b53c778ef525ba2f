// Which vault a name means. The answer never depends on the order in which files were read, and an
// offer never has a name. Pure.

import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'

/** A copy or an offer, as far as it matters for names. */
export interface NamedVault {
  /** Hexadecimal. */
  readonly id: string
  readonly name: string
  readonly founder: AgentId
}

export interface NameHolder extends NamedVault {
  /** False if another vault had the name when this one was joined. It is opened by its id then. */
  readonly holdsName: boolean
}

/** A file of a vault that cannot be opened. */
export interface VaultFailure {
  readonly id: string
  /** The name that it holds. Empty if it holds none, and undefined if that is not known. */
  readonly name: string | undefined
  readonly reason: string
  /** What to do, if the file or the disk is the cause. */
  readonly advice?: string | undefined
  /** Whether another process has the file open. */
  readonly isInUse?: boolean
}

export function isVaultId(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text)
}

/** The copies that a name can mean: those that this agent has founded, or else those of others. */
export function holdersOf<Copy extends NameHolder>(
  name: string,
  copies: Iterable<Copy>,
  self: AgentId,
): readonly Copy[] {
  const holders = [...copies].filter((copy) => copy.holdsName && copy.name === name)
  const own = holders.filter(({ founder }) => founder === self)
  return own.length > 0 ? own : holders
}

/** Returns undefined if there is none. Throws `NODE_VAULT` if there are several. */
export function onlyOne<One extends NamedVault>(
  written: string,
  found: readonly One[],
): One | undefined {
  if (found.length > 1) throw ambiguousVault(written, found)
  return found[0]
}

export function ambiguousVault(written: string, found: readonly NamedVault[]): NodeError {
  const mend = isVaultId(written)
    ? 'name its founder with --from'
    : 'use the id of the one you mean'
  return vaultFault(`"${written}" can mean ${found.length} vaults: ${listed(found)}; ${mend}`)
}

export function ownVault(name: string): NodeError {
  const mend = `to wait for that of another agent, name it: myelin vault join ${name} --from AGENT`
  return vaultFault(`"${name}" is a vault that this agent has created and not shared; ${mend}`)
}

/** `others` are offers and copies that have this name without holding it. */
export function unknownVault(written: string, others: readonly NamedVault[] = []): NodeError {
  const mend =
    others.length === 0
      ? 'list them with: myelin vault list'
      : `others have shared ${listed(others)}; join one with: myelin vault join ID`
  return vaultFault(`there is no vault "${written}": ${mend}`)
}

export function unavailableVault(written: string, { id, name, reason }: VaultFailure): NodeError {
  const fact = name === undefined && written !== id ? 'may be' : 'is'
  const mend = `close what has it open, restore it, or delete it with: myelin vault forget ${id}`
  return vaultFault(`"${written}" ${fact} a vault that is unavailable (${reason}); ${mend}`)
}

export function invalidName(written: string): NodeError {
  return vaultFault(
    `"${written}" is no name for a vault; use up to 64 letters, digits, dots and dashes`,
  )
}

export function vaultFault(message: string): NodeError {
  return new NodeError('NODE_VAULT', message, { kind: 'usage' })
}

function listed(vaults: readonly NamedVault[]): string {
  return vaults
    .map(({ id, founder }) => `${id} of ${founder}`)
    .sort()
    .join(', ')
}
