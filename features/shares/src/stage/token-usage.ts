// Who has used how many tokens: the users of this agent's chat servers, and the callers of its stages.

import { describeError, Mutex, parseBoundedJson, utf8Decode, utf8Encode } from '@myelin/base'
import { type Checked, count, either, listOf, record, text, whole } from '@myelin/base/check'
import type { FeatureHost } from '@myelin/feature'
import { inputError } from '../errors.ts'
import { nameBytesMax } from '../limits.ts'
import { chatFiles } from '../names.ts'

const name = text(nameBytesMax)
const ofUser = record({
  user: name,
  model: name,
  answers: count,
  inputTokens: count,
  outputTokens: count,
})
const ofAgent = record({ agent: name, model: name, tokens: count })
export const usedCheck = either(ofUser, ofAgent)
const fileCheck = record({
  version: whole(1, 1),
  sinceMs: count,
  used: listOf(usedCheck, Number.MAX_SAFE_INTEGER),
})

export type Used = Checked<typeof usedCheck>

export interface Usage {
  /** When the first token was counted. */
  readonly sinceMs: number | undefined
  readonly users: readonly Checked<typeof ofUser>[]
  readonly agents: readonly Checked<typeof ofAgent>[]
}

type UsageHost = Pick<FeatureHost, 'home' | 'clock' | 'logger'>

export class TokenUsage {
  readonly #host: UsageHost
  readonly #mutex = new Mutex()
  /** What could not be written stays here for the next attempt. */
  #unwritten: Used[] = []

  constructor(host: UsageHost) {
    this.#host = host
  }

  add(used: Used): void {
    this.#unwritten = summed([...this.#unwritten, used])
    this.#mutex
      .run(() => this.#write())
      .catch((error: unknown) =>
        this.#host.logger.log('warn', 'share-failed', {
          share: chatFiles.usage,
          reason: describeError(error),
        }),
      )
  }

  read(): Promise<Usage> {
    return this.#mutex.run(async () => {
      const stored = await this.#read()
      const all = summed([...(stored?.used ?? []), ...this.#unwritten])
      return {
        sinceMs: stored?.sinceMs,
        users: all.filter((one) => 'user' in one),
        agents: all.filter((one) => 'agent' in one),
      }
    })
  }

  async close(): Promise<void> {
    await this.#mutex.settled()
  }

  async #write(): Promise<void> {
    const { home, clock } = this.#host
    const taken = this.#unwritten.splice(0)
    if (taken.length === 0) return
    try {
      const { sinceMs = Math.floor(clock.wallMs()), used = [] } = (await this.#read()) ?? {}
      const file = { version: 1, sinceMs, used: summed([...used, ...taken]) }
      await home.store.put(chatFiles.usage, utf8Encode(JSON.stringify(file)))
    } catch (error) {
      this.#unwritten.push(...taken)
      throw error
    }
  }

  async #read(): Promise<Checked<typeof fileCheck> | undefined> {
    const bytes = await this.#host.home.store.get(chatFiles.usage)
    if (bytes === undefined) return undefined
    const parsed = parseBoundedJson(utf8Decode(bytes) ?? '')
    if (parsed.ok && fileCheck.accepts(parsed.value)) return parsed.value
    throw inputError(
      `${chatFiles.usage} in the home is damaged, or of a later release; move it away to count anew`,
    )
  }
}

/** One entry for each user or agent, and model. */
function summed(all: readonly Used[]): Used[] {
  const keyOf = (one: Used) => JSON.stringify(['user' in one ? one.user : [one.agent], one.model])
  const add = (sum: Used, one: Used): Used =>
    Object.fromEntries(
      Object.entries(sum).map(([field, value]) => [
        field,
        typeof value === 'number' ? value + Object(one)[field] : value,
      ]),
    ) as Used
  return [...Map.groupBy(all, keyOf)]
    .sort(([one], [other]) => one.localeCompare(other, 'en'))
    .map(([, same]) => same.reduce(add))
}
