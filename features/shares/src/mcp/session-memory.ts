// What a client has told its server once, and what a new server therefore has to be told again. Pure.

import { type Fields, fieldsAt, type Message, metaKeys, notification } from './messages.ts'

const lists = ['tools', 'prompts', 'resources'] as const

export class SessionMemory {
  /** Undefined before a handshake has succeeded, and in revision 2026-07-28. */
  handshake: { readonly request: Message; readonly result: Fields } | undefined
  initialized: Message | undefined
  #logLevel: Message | undefined
  readonly #subscriptions = new Map<unknown, Message>()

  /** The requests that follow the handshake. */
  get settings(): readonly Message[] {
    return [...(this.#logLevel ? [this.#logLevel] : []), ...this.#subscriptions.values()]
  }

  get hasSubscriptions(): boolean {
    return this.#subscriptions.size > 0
  }

  /** Tells the client all that it may have missed. */
  get announcements(): readonly Message[] {
    const capabilities = fieldsAt(this.handshake?.result, 'capabilities')
    const changed = lists.filter((list) => fieldsAt(capabilities, list).listChanged)
    return announce(changed, [...this.#subscriptions.keys()])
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
