// The suite of places, for queues in Redis.

import { after } from 'node:test'
import { skipWithoutTool } from '@myelin/testkit'
import { redisServer } from '../../engines/test/servers.ts'
import { brokerScene } from './broker-scene.ts'
import { placeSuite } from './place-suite.ts'

const skip = skipWithoutTool('redis-server')
const server = skip ? undefined : await redisServer()
after(() => server?.[Symbol.asyncDispose]())

placeSuite('Redis', (t) => brokerScene(t, server?.url ?? ''), { skip })
