// What `myelin doctor` says of FIPS mode: the provider, and what is off. Nothing outside the mode.

import { MyelinError } from '@myelin/base'
import type { Finding } from './finding.ts'

const about = 'fips'

export async function examineFips(isFips: boolean): Promise<Finding[]> {
  const { checkFipsMode } = await import('@myelin/node')
  try {
    const report = checkFipsMode(isFips)
    if (report === undefined) return []
    const says = `a FIPS provider of OpenSSL is in use; self-tests passed: ${report.tested.join(', ')}`
    return [
      { about, state: 'ok', says },
      { about, state: 'ok', says: `off in this mode: ${report.off.join(', ')}` },
    ]
  } catch (error) {
    if (!(error instanceof MyelinError)) throw error
    const [says = '', ...mend] = error.message.split('; ')
    return [{ about, state: 'fault', says, mend: mend.join('; ') }]
  }
}
