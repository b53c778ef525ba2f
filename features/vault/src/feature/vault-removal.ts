// What the removal of a peer does to vaults. Only an owner revokes. Another copy cannot drop the
// peer's entries by itself: members build on them, so the copies would never be equal again.

import { describeError } from '@myelin/base'
import type { RemainingPart, RemainingParts } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { VaultShelf } from './vault-shelf.ts'

const passedOn = 'other members pass on entries to and from it'

export async function removeFromVaults(
  shelf: Pick<VaultShelf, 'copies' | 'failures'> | undefined,
  {
    peer,
    self,
    mayEnd,
  }: { readonly peer: AgentId; readonly self: AgentId; readonly mayEnd: boolean },
): Promise<RemainingParts> {
  const [ended, remaining]: [RemainingPart[], RemainingPart[]] = [[], []]
  for (const { id, name, vault, progress } of [...(shelf?.copies.values() ?? [])]) {
    const part = { kind: 'vault', id, name }
    const command = `myelin vault revoke ${id} ${peer}`
    const owners = vault.owners()
    const owner = owners.includes(self) ? self : owners.find((one) => one !== peer)
    if (owner === undefined)
      remaining.push({
        ...part,
        command: `myelin vault forget ${id}`,
        note: `it is ${vault.hasCoOwners ? 'the only owner' : 'the founder'}; ${passedOn}`,
      })
    else if (!vault.hasPermit(peer)) continue
    else if (owner !== self) remaining.push({ ...part, command, at: owner, note: passedOn })
    else if (!mayEnd) remaining.push({ ...part, command })
    // The new key could get the number of one that was made after the backup.
    else if (progress.isHeld && progress.awaited().some((member) => member !== peer))
      remaining.push({
        ...part,
        command,
        note: 'let this restored copy meet the other members first',
      })
    else
      await vault.permit(peer, []).then(
        () =>
          ended.push(
            progress.isHeld
              ? { ...part, note: `members learn it after: myelin vault resume ${id}` }
              : part,
          ),
        (error) => remaining.push({ ...part, command, note: describeError(error) }),
      )
  }
  const failures = shelf?.failures ?? []
  const unchecked = failures.map(({ id, reason }) => ({
    kind: 'vault',
    reason: `${id}: ${reason}`,
  }))
  return { ended, remaining, unchecked }
}
