// Settings for agents behind NAT.

import { flag, group } from '@myelin/feature'

export const natSettings = group(
  'NAT traversal by UDP hole punching; see docs/guides/nat-traversal.md.',
  {
    punchHoles: flag(
      'Replace sessions through tunnels and relays with direct ones over UDP, and help peers to do so.',
      { default: true },
    ),
    guessPorts: flag(
      'Send up to 2,048 small packets to random ports of a symmetric router, or open 256 ports behind one.',
      { default: true },
    ),
    askRouter: flag('Ask the router to open the UDP port, by the Port Control Protocol (Linux).', {
      default: false,
    }),
  },
)
