// Two nodes that know nothing of each other, in a network of their own (mdns.e2e.test.ts).

import { eventually } from '@myelin/testkit'
import { openNode } from './nodes.ts'

const config = { mdns: true, listenAddresses: ['/ip4/0.0.0.0/tcp/0'] }
await using one = await openNode(config)
await using other = await openNode(config)
await eventually(() => one.peer(other.agent) !== undefined, { what: 'each other' })
console.log('found')
