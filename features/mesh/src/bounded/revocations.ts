// Passes the revocation lists of an agent's verifier to its neighbours, and takes theirs.

import type { Clock } from '@myelin/base'
import type { Received } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { RevocationSpread } from '@myelin/overlay'
import { LossySender } from '../lossy-sender.ts'
import type { MeshHost } from '../mesh-host.ts'

export interface RevocationParts {
  readonly agent: MeshHost
  readonly clock: Clock
  neighbours(): readonly AgentId[]
}

const type = 'mesh-revocations'
const waiting = { messagesMax: 256, bytesMax: 64 * 1024 * 1024 } as const

export function spreadRevocations({
  agent: {
    fabric,
    security: { certificates },
  },
  clock,
  neighbours,
}: RevocationParts): Disposable & { offer(to: AgentId): void } {
  const { verifier } = certificates
  registerBytes(fabric, type)
  const sender = new LossySender(fabric, { type, priority: 'normal', ...waiting })
  const spread = new RevocationSpread({
    clock,
    neighbours,
    lists: () => verifier.verifiedCrls,
    take: (list) => void verifier.updateCrl(list),
    send: (to, message) => sender.send(to, message),
  })
  const open = new DisposableStack()
  open.defer(() => spread.close())
  open.use(
    fabric.handle(type, ({ from, payload }: Received<Uint8Array>) => {
      if (certificates.isChecking) spread.receive(from, payload)
    }),
  )
  open.use(verifier.watch(() => void spread.changed()))
  if (certificates.isChecking) spread.start()
  else open.use(certificates.watchEnrolment(() => spread.start()))
  return {
    offer: (to) => {
      // A list that came before the certificate of its issuer is verified without notice.
      if (!spread.changed()) spread.offer(to)
    },
    [Symbol.dispose]: () => open.dispose(),
  }
}
