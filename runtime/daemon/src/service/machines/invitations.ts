// The join tokens on the page "Machines": a new one to copy, and those that can still be used.

import { parameterFault, type ViewAction, type ViewBlock, type ViewRow } from '@myelin/feature'
import { JoinTokenBook } from '@myelin/identity'
import type { CallParts } from '../../control/control-parts.ts'
import { callControlMethod } from '../../control/method-table.ts'

/** The agent stores only the hash of a token, and this keeps its text just long enough to copy it. */
const shownMs = 600_000
const rowsMax = 20

export const inviteAction: ViewAction = {
  name: 'invite',
  given: {},
  label: 'Invite a machine',
  kind: 'primary',
  about: 'create a join token',
}

export class Invitations {
  readonly #parts: CallParts
  #latest:
    | { readonly token: string; readonly isLocal: boolean; readonly untilMs: number }
    | undefined

  constructor(parts: CallParts) {
    this.#parts = parts
  }

  /** Creates the token that `myelin invite` creates without options. */
  async create(): Promise<string> {
    const { agent, clock } = this.#parts
    if (agent.addresses.length === 0)
      throw parameterFault(
        'no machine can call this agent; set "listen" in its configuration, and restart it',
      )
    const { token, roles, isLocal } = await callControlMethod('invite', {}, this.#parts)
    this.#latest = { token, isLocal, untilMs: clock.monotonicMs() + shownMs }
    return `The join token lets in one agent, with the role ${roles.join(', ')}.`
  }

  async withdraw(id: string): Promise<string> {
    if (await this.#parts.agent.security.withdraw(id)) return 'The join token is withdrawn.'
    throw parameterFault('this join token has been used or withdrawn already')
  }

  /** The latest token of this page, while it is new and unused. */
  tokenBlocks(): ViewBlock[] {
    const { agent, clock } = this.#parts
    if (this.#latest === undefined) return []
    const { token, isLocal, untilMs } = this.#latest
    const id = JoinTokenBook.idOf(token)
    if (
      clock.monotonicMs() > untilMs ||
      !agent.security.invitations().some((one) => one.id === id)
    ) {
      this.#latest = undefined
      return []
    }
    const note = [
      'Send it over a channel that you trust. On the other machine, run ',
      { text: 'myelin join -', isCode: true } as const,
      ' and paste it. It is shown for ten minutes. For a machine that is to work on your jobs, run ',
      { text: 'myelin invite --role worker', isCode: true } as const,
      ' instead.',
      isLocal
        ? ' Only agents on this machine can use it, because this agent listens on no other address.'
        : '',
    ]
    return [{ id: 'token', title: 'New join token', kind: 'code', text: token, note }]
  }

  listBlocks(): ViewBlock[] {
    const open = this.#parts.agent.security.invitations()
    if (open.length === 0) return []
    const rows = open.slice(-rowsMax).map(
      ({ id, roles, expiresMs }): ViewRow => ({
        key: id,
        cells: [{ text: id, isCode: true }, roles.join(', '), { atMs: expiresMs }],
        actions: [
          {
            name: 'withdraw',
            given: { invitation: id },
            label: 'Withdraw',
            kind: 'destructive',
            about: `the join token ${id}`,
          },
        ],
      }),
    )
    const note = open.length > rowsMax ? `${rowsMax} of ${open.length} are shown.` : undefined
    const columns = ['Token', 'Roles', 'Expiry']
    return [{ id: 'invitations', title: 'Unused join tokens', kind: 'table', columns, rows, note }]
  }
}
