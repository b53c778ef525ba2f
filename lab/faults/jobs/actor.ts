// One life of a worker, submitter, keeper or auditor. They use nothing but the public API.

import { readFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { createAgent } from '@myelin/node'
import { say } from '../outage/scene.ts'
import { handlerOf } from './handler.ts'
import { Notes } from './notes.ts'
import { audit, submit } from './readers.ts'
import { type Actor, concurrency, queue, type Scene } from './scene.ts'

const [file = '', name = ''] = process.argv.slice(2)
const scene = JSON.parse(readFileSync(file, 'utf8')) as Scene
const self = scene.actors.find((actor) => actor.name === name) as Actor
const notes = new Notes(scene.folder, name)
notes.add({ is: 'started' })

const agent = await createAgent({ home: self.home, listen: [...self.listen], jobs: scene.jobs })
const parts = { agent, scene, self, notes }
if (self.role === 'worker') await agent.jobs.work(queue, handlerOf(notes), { concurrency }).ready
if (self.role === 'submitter') submit(parts)
if (self.role === 'auditor') await audit(parts)
flushCompileCache()
if (!process.connected) process.exit()
process.on('disconnect', () => process.exit())
say('ready')
