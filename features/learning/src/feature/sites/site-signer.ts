// Lets the guard of a site's program sign through the running agent. A second agent on that home would need
// its passphrase or its HSM, and could not open an audit log that the first one holds.

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import type { CommandHost } from '@myelin/command'
import { publicKeyOf } from '@myelin/identity'
import type { StatementSigner } from '../../statement-signer.ts'
import type { SiteMethods } from './methods.ts'

export async function openSiteSigner(
  host: CommandHost,
  home: string | undefined,
): Promise<StatementSigner & AsyncDisposable> {
  const control = await host.openDaemon<SiteMethods>({ home, config: [], set: [] })
  const { agent } = await control.call('site-identity', {})
  return {
    publicKey: publicKeyOf(agent),
    async sign(purpose, bytes) {
      const { signature } = await control.call('site-sign', {
        purpose,
        statement: base64urlEncode(bytes),
      })
      return base64urlDecode(signature) as Uint8Array
    },
    [Symbol.asyncDispose]: () => control[Symbol.asyncDispose](),
  }
}
