// The start of an agent in FIPS mode: the evidence of the provider, and what is off.

import type { Random } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { isFipsMode } from '@myelin/crypto'
import { testFipsProvider } from '@myelin/crypto/fips'
import { NodeError } from '@myelin/feature'
import { fipsRefusedParts } from '../configuration/fips-rules.ts'
import { builtInFeatures, isOffInFipsMode } from '../features/feature-list.ts'

/** What `checkFipsMode` has found. */
export interface FipsReport {
  /** The algorithms that have passed their self-tests. */
  readonly tested: readonly string[]
  /** The features and other parts that the mode refuses. */
  readonly off: readonly string[]
}

/**
 * Checks that the setting `crypto.isFips` and this process agree, and runs the self-tests. Returns
 * undefined outside the mode. Throws `CRYPTO_FIPS_PROVIDER` or `NODE_CONFIGURATION`.
 */
export function checkFipsMode(
  isFips: boolean,
  { random = systemRandom, cipher }: { readonly random?: Random; readonly cipher?: unknown } = {},
): FipsReport | undefined {
  if (!isFipsMode() && /--(?:enable|force)[-_]fips/.test(process.env.NODE_OPTIONS ?? ''))
    throw refusal(
      'NODE_OPTIONS asks for FIPS mode, but this process does not run in it; the single executable ignores that variable, so use the npm package or the wheel',
    )
  if (!isFips && !isFipsMode()) return undefined
  if (!isFips)
    throw refusal(
      'this Node.js runs in FIPS mode, which has no X25519 and no ChaCha20-Poly1305; set crypto.isFips, or create the agent with "myelin init --fips"',
    )
  if (random !== systemRandom)
    throw refusal('in FIPS mode all random bytes come from the provider; leave out "random"')
  if (cipher !== undefined)
    throw refusal('a cipher of your own is not available in FIPS mode; leave out "cipher"')
  const features = builtInFeatures.filter(isOffInFipsMode).map(({ name }) => name)
  const off = [...features, ...fipsRefusedParts]
  return { tested: testFipsProvider(random), off }
}

function refusal(message: string): NodeError {
  return new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
