// The forwarded ports of one agent while they listen: stored ones, and those of running commands.

import { addAbortListener } from 'node:events'
import { describeError } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Link } from '../link.ts'
import { forwardPort } from '../port-forward.ts'
import { openShare } from '../protocol.ts'
import type { SharesHost } from './host.ts'

export interface ForwardTerms {
  readonly peer: string
  readonly name: string
  readonly port: number
}

export interface Forward {
  /** `forward/PORT`. */
  title: string
  readonly owner: AgentId
  /** That of the share at its owner. */
  readonly name: string
  readonly isStored: boolean
  readonly links: Set<Link>
  /** Why the last connection has failed. */
  failure?: string | undefined
  usedMs?: number
}

interface ForwardRun {
  readonly isStored: boolean
  /** Ends the forward. */
  readonly signal: AbortSignal
  failed(text: string): void
}

export class Forwards {
  readonly #host: SharesHost
  readonly #forwards = new Set<Forward>()

  constructor(host: SharesHost) {
    this.#host = host
  }

  /** Resolves with the port when it listens. */
  async start(terms: ForwardTerms, run: ForwardRun): Promise<number> {
    const { clock } = this.#host
    const { isStored, signal } = run
    const [owner, name] = [terms.peer as AgentId, terms.name]
    const forward: Forward = { title: '', owner, name, isStored, links: new Set() }
    const port = await forwardPort({
      port: terms.port,
      clock,
      signal,
      links: forward.links,
      open: (ended) => openShare(this.#host, { peer: owner, kind: 'port', name }, ended),
      failed: (error) => {
        forward.failure = describeError(error)
        run.failed(forward.failure)
      },
      taken: () => {
        forward.failure = undefined
        forward.usedMs = clock.wallMs()
      },
    })
    forward.title = `forward/${port}`
    this.#forwards.add(forward)
    addAbortListener(signal, () => this.#forwards.delete(forward))
    return port
  }

  troubles(): HealthLine[] {
    const hint =
      'check the share at its owner; if that has a new address, run: myelin trust add ADDRESS'
    return this.list().flatMap(({ title, isStored, failure }) => {
      const says = `the last connection through ${title} has failed: ${failure}`
      const check = isStored ? 'stored' : 'connections'
      return failure === undefined ? [] : { check, state: 'warning', says, mend: hint }
    })
  }

  list(): readonly Readonly<Forward>[] {
    return [...this.#forwards]
  }
}
