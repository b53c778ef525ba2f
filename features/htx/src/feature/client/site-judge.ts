// Judges the certificates of sites by the authorities of the agent, which can change.

import type { Clock } from '@myelin/base'
import { decodePem } from '@myelin/identity/x509'
import type { ShownServer } from '../../tls/handshake-config.ts'
import { siteVerifier } from '../../tls/site-verifier.ts'

/** An operating system trusts about 150 authorities. */
const authoritiesMax = 4096

/** `authorities` returns PEM. */
export function siteJudge(clock: Pick<Clock, 'wallMs'>, authorities: () => readonly string[]) {
  let known = ''
  let verify = siteVerifier({ clock, anchors: [] })
  return (server: ShownServer): string | undefined => {
    const text = authorities().join('\n')
    if (text !== known) {
      const found = decodePem('CERTIFICATE', text, authoritiesMax)
      verify = siteVerifier({ clock, anchors: found.ok ? found.value : [] })
      known = text
    }
    return verify(server)
  }
}
