// The vaults of an agent as state that a lock hands on.

import { withDeadline } from '@myelin/base'
import { type FeatureHost, quoted, type StateCopy } from '@myelin/feature'
import { VaultError } from '../errors.ts'
import type { VaultSyncOptions } from '../options.ts'
import type { Vault } from '../vault.ts'
import type { ListedVault, Vaults } from './agent-vaults.ts'

type Host = Pick<FeatureHost, 'clock' | 'fabric'>

/** How long the holder of a lock waits for missing changes while none arrives, in ms. */
const catchUpMs = 10_000
/** How long the members get for the changes of a lock that is released, in ms. */
const spreadMs = 2000
/** The same while a member has no session. The call to it may hang, which must not slow down each release. */
const spreadWithAbsentMs = 250

/** A vault that this agent only carries is left out, because it can neither read nor change it. */
export async function lockedCopies(vaults: Vaults, host: Host): Promise<readonly StateCopy[]> {
  return (await vaults.list())
    .filter(({ vault }) => vault.isReadable)
    .map((listed) => lockedCopy(listed, host))
}

function lockedCopy({ name, vault }: ListedVault, host: Host): StateCopy {
  const { clock, fabric } = host
  return {
    id: vault.id,
    settled: () => vault.settled(),
    version: () => vault.version(),
    has: (version) => has(vault, version),
    catchUp: async (version, signal) => {
      const arrived = new AbortController()
      const isThere = () => version !== undefined && has(vault, version)
      // The sync would go on waiting for members that do not answer.
      using _ = vault.watch(() => void (isThere() && arrived.abort()))
      const options = { version, signal: AbortSignal.any([signal, arrived.signal]) }
      const limit = { clock, timeoutMs: catchUpMs, progress: () => vault.size }
      const synced = await syncWithin(vault, options, limit)
      if (version !== undefined) return isThere()
      return synced !== undefined && (synced.reached.length > 0 || synced.unreached.length === 0)
    },
    spread: async () => {
      const present = new Set([fabric.id, ...fabric.peers().map(({ agent }) => agent)])
      const isWhole = [vault.founder, ...vault.members().keys()].every((one) => present.has(one))
      await syncWithin(vault, {}, { clock, timeoutMs: isWhole ? spreadMs : spreadWithAbsentMs })
    },
    guardWrites: (check) => vault.guardWrites(check),
    behindError: ({ lock, agent }) => {
      const lacks = `the vault ${quoted(name)} lacks changes that ${agent} has made under the lock ${quoted(lock)}`
      const fix = `take the lock again when that agent or a member with its changes is online, or go on without them with the lock's option catchUp: 'best-effort' (in Python, catch_up)`
      const message = `nothing was stored, because ${lacks}; ${fix}`
      return new VaultError('VAULT_UNKNOWN', message, { kind: 'recoverable' })
    },
  }
}

/** Any member of a cluster can store any text as a version, and nobody could ever fetch a malformed one. */
function has(vault: Vault, version: string): boolean {
  try {
    return vault.has(version)
  } catch {
    return true
  }
}

/** Undefined if the sync fails, or is not done in time. */
async function syncWithin(
  vault: Vault,
  { version, signal }: VaultSyncOptions,
  limit: Omit<Parameters<typeof withDeadline>[1], 'what'>,
) {
  const ended = new AbortController()
  const signals = [ended.signal, ...(signal ? [signal] : [])]
  const syncing = vault.sync({ version, signal: AbortSignal.any(signals) })
  return await withDeadline(syncing, { ...limit, what: 'the sync' })
    .catch(() => undefined)
    .finally(() => ended.abort())
}
