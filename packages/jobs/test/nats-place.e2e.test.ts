// The suite of places, for queues in NATS.

import { after } from 'node:test'
import { skipWithoutTool } from '@myelin/testkit'
import { natsServer } from '../../engines/test/servers.ts'
import { brokerScene } from './broker-scene.ts'
import { placeSuite } from './place-suite.ts'

const skip = skipWithoutTool('nats-server')
const server = skip ? undefined : await natsServer()
after(() => server?.[Symbol.asyncDispose]())

placeSuite('NATS', (t) => brokerScene(t, server?.url ?? ''), { skip })
