// What a client has told its server once, and what a new server therefore has to be told again. Pure.

import { ShareError } from '../errors.ts'
import { type Fields, fieldsAt, type Message, metaKeys, notification } from './messages.ts'

const lists = ['tools', 'prompts', 'resources'] as const

export interface NewServer {
  /** Returns the answer. */
  ask(request: Message): Promise<Message>
  tell(notification: Message): Promise<void> | void
  note(text: string): void
}

export class SessionMemory {
  /** Undefined before a handshake has succeeded, and in revision 2026-07-28. */
  handshake: { readonly request: Message; readonly result: Fields } | undefined
  initialized: Message | undefined
  #logLevel: Message | undefined
  readonly #subscriptions = new Map<unknown, Message>()

  get hasSubscriptions(): boolean {
    return this.#subscriptions.size > 0
  }

  /** Tells the client all that it may have missed. */
  get announcements(): readonly Message[] {
    const capabilities = fieldsAt(this.handshake?.result, 'capabilities')
    const changed = lists.filter((list) => fieldsAt(capabilities, list).listChanged)
    return announce(changed, [...this.#subscriptions.keys()])
  }

  /** Throws `SHARE_FAILED` unless the new server agrees to the same revision. */
  async replay({ ask, tell, note }: NewServer): Promise<void> {
    const { handshake, initialized } = this
    if (handshake === undefined) return
    const settings = [...(this.#logLevel ? [this.#logLevel] : []), ...this.#subscriptions.values()]
    const repeat = (request: Message, number: number): Promise<Message> =>
      ask({ ...request, id: `myelin-replay-${number}` })
    const { protocolVersion } = fieldsAt(await repeat(handshake.request, 0), 'result')
    if (protocolVersion !== handshake.result.protocolVersion)
      throw new ShareError('SHARE_FAILED', 'the tool server has not accepted the handshake again')
    if (initialized !== undefined) await tell(initialized)
    for (const [at, request] of settings.entries())
      if ((await repeat(request, at + 1)).error !== undefined)
        note(`the new server has refused an earlier ${request.method}`)
  }

  succeeded(request: Message, result: Fields): void {
    const { method, params } = request
    if (method === 'initialize') this.handshake = { request, result }
    if (method === 'logging/setLevel') this.#logLevel = request
    if (method === 'resources/subscribe') this.#subscriptions.set(params?.uri, request)
    if (method === 'resources/unsubscribe') this.#subscriptions.delete(params?.uri)
  }
}

/** The same for a `subscriptions/listen` that a new server has acknowledged with these parameters. */
export function announcementsOf(acknowledged: Fields): readonly Message[] {
  const filter = fieldsAt(acknowledged.notifications)
  const _meta = { [metaKeys.subscription]: fieldsAt(acknowledged._meta)[metaKeys.subscription] }
  const changed = lists.filter((list) => filter[`${list}ListChanged`])
  return announce(changed, [filter.resourceSubscriptions ?? []].flat(), { _meta })
}

function announce(changed: readonly string[], uris: readonly unknown[], more?: Fields): Message[] {
  return [
    ...changed.map((list) => notification(`notifications/${list}/list_changed`, more)),
    ...uris.map((uri) => notification('notifications/resources/updated', { uri, ...more })),
  ]
}
