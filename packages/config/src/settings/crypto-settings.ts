// The setting of FIPS mode. fips-rules.ts has what follows from it.

import { flag, group } from '@myelin/feature'

export const cryptoSettings = group('The cryptography of this agent.', {
  isFips: flag(
    'Use only algorithms of the FIPS provider of OpenSSL, refuse what needs others, and do not start without the provider.',
    { default: false },
  ),
})
