// The daemon's suite once more, where its door is one of TLS.

import { verifies } from '@myelin/testkit'

verifies('R145')

process.env.DAEMON_TEST_OVER = 'tls'
await import('./daemon.e2e.test.ts')
