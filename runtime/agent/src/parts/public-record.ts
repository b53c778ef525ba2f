// The record that strangers may read, as in a DHT, a broker or a radio. The code in the
// address of a web site is a secret, so an agent with one signs a second record without it.

import type { PeerRecord } from '@myelin/identity'
import { hasSiteCode } from '@myelin/transport/hidden-address'
import { OwnRecord, type OwnRecordParts } from './own-record.ts'

export class PublicRecord {
  readonly #whole: OwnRecord
  readonly #reduced: OwnRecord

  constructor(whole: OwnRecord, parts: OwnRecordParts) {
    const addresses = () => parts.addresses().filter((address) => !hasSiteCode(address))
    this.#whole = whole
    this.#reduced = new OwnRecord({ ...parts, addresses })
  }

  current(): PeerRecord {
    const whole = this.#whole.current()
    return whole.addresses.some(hasSiteCode) ? this.#reduced.current() : whole
  }

  /** Resolves when both records are current. */
  async settled(): Promise<void> {
    await this.#whole.settled()
    if (this.#whole.current().addresses.some(hasSiteCode)) await this.#reduced.settled()
  }
}
