import { testBadServers } from '@myelin/fixtures/http/bad-server-suite'
import { vaultKeys } from '@myelin/keystore/vault'

const codes: Readonly<Record<string, string>> = {
  'an endless body': 'KEYSTORE_ANSWER',
  'a redirect': 'KEYSTORE_REFUSED',
}

testBadServers({
  name: 'the client of Vault',
  schemes: ['https'],
  failure: (bad) => ({ code: codes[bad] ?? 'KEYSTORE_PLACE' }),
  async ask({ url, ca, http, clock }) {
    await using keys = await vaultKeys({ address: url, token: () => 'token', ca, http, clock })
    await keys.list()
  },
})
