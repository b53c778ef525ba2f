import { hexEncode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'

export function randomId(): string {
  return hexEncode(systemRandom.fill(new Uint8Array(16)))
}
