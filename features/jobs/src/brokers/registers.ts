// Sealed values of one kind in a broker, which all agents change by compare-and-swap.

import { KeyedMutex } from '@myelin/base'
import { jobError } from '../errors.ts'
import { decodeField, encodeField, type Field } from '../rpc/fields.ts'
import type { BrokerLink } from './broker-link.ts'

export class Registers<Value> {
  readonly #link: BrokerLink
  readonly #kind: string
  readonly #field: Field<Value>
  /** Of concurrent changes of one value, all but one would lose and begin again. */
  readonly #changes = new KeyedMutex<string>({ startsSynchronously: true })

  constructor(link: BrokerLink, kind: string, field: Field<Value>) {
    this.#link = link
    this.#kind = kind
    this.#field = field
  }

  get(key: string): Promise<Value | undefined> {
    return this.change(key, (value) => value)
  }

  /**
   * Resolves with the new value. `next` is called again if another agent was faster. A damaged value
   * counts as none, since the broker could as well delete it.
   */
  change(
    key: string,
    next: (value: Value | undefined) => Value | undefined,
  ): Promise<Value | undefined> {
    const link = this.#link
    const name = link.key.nameOf(`${this.#kind} ${key}`)
    return this.#changes.run(name, async () => {
      for (let refused = -1; ; ) {
        const { revision = 0, sealed } = (await link.use((broker) => broker.register(name))) ?? {}
        if (Object.is(revision, refused))
          throw jobError(
            'JOB_UNREACHABLE',
            `${link.broker.title} has refused a change of a ${this.#kind}`,
          )
        const plain = link.key.open(`register ${name}`, sealed)
        const before = plain && decodeField(this.#field, plain)
        const after = next(before)
        if (after === before) return after
        const stored =
          after === undefined
            ? undefined
            : link.key.seal(`register ${name}`, encodeField(this.#field, after))
        if (await link.use((broker) => broker.swapRegister(name, revision, stored))) return after
        refused = revision
      }
    })
  }
}
