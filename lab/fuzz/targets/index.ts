// Every decoder of what others send or keep for us, as fuzz targets: one name each.

import type { FuzzTarget } from '@myelin/testkit'
import { auditTargets } from './audit.ts'
import { authorityTargets } from './authorities.ts'
import { bundleTargets } from './bundles.ts'
import { certificateTargets } from './certificates.ts'
import { datagramTargets } from './datagrams.ts'
import { discoveryTargets } from './discovery.ts'
import { fileTargets } from './files.ts'
import { handshakeTargets } from './handshakes.ts'
import { identityTargets } from './identities.ts'
import { keyTargets } from './keys.ts'
import { mailTargets } from './mail.ts'
import { mailboxTargets } from './mailbox.ts'
import { meshTargets } from './mesh.ts'
import { packetTargets } from './packets.ts'
import { payloadTargets } from './payloads.ts'
import { rightsTargets } from './rights.ts'
import { sessionTargets } from './sessions.ts'
import { sphinxTargets } from './sphinx.ts'
import { topicTargets } from './topics.ts'
import { webSiteTargets } from './web-sites.ts'

export const fuzzTargets: readonly FuzzTarget[] = [
  ...packetTargets,
  ...payloadTargets,
  ...identityTargets,
  ...discoveryTargets,
  ...keyTargets,
  ...mailTargets,
  ...mailboxTargets,
  ...certificateTargets,
  ...rightsTargets,
  ...authorityTargets,
  ...fileTargets,
  ...handshakeTargets,
  ...sessionTargets,
  ...datagramTargets,
  ...bundleTargets,
  ...auditTargets,
  ...meshTargets,
  ...webSiteTargets,
  ...sphinxTargets,
  ...topicTargets,
]
