// Serves the program that has embedded the agent, with the door of Node.js's agents.

import { type LogFields, type Logger, redactAddresses, withDeadline } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import type { Embedded } from '@myelin/browser/embedded'
import type { ByteStream } from '@myelin/transport'
import { describeFault } from '../../../packages/door/src/protocol/door-faults.ts'
import { encodeFrame, json, op } from '../../../packages/door/src/protocol/door-frame.ts'
import { DoorProgram } from '../../../packages/door/src/serving/door-program.ts'
import { DoorRights } from '../../../packages/door/src/serving/door-rights.ts'
import { NarrowedAgent } from '../../../packages/door/src/serving/narrowed-agent.ts'
import { SharedTypes } from '../../../packages/door/src/serving/shared-types.ts'
import { openHostStream } from '../../../runtime/browser/src/embedded/host-transport.ts'
import { type AppAgent, openAppAgent } from './app-agent.ts'
import { methodFor } from './calls.ts'
import { cText, type Native } from './native.ts'
import type { NativeHost } from './native-host.ts'

/** How long `myelin_destroy` waits for the agent to say goodbye. What it has confirmed is stored by then. */
const closeMsMax = 10_000

/** Resolves when the program has gone and the agent is closed. */
export async function serve(
  loading: Promise<Embedded>,
  host: NativeHost,
  native: Native,
): Promise<void> {
  const logger = loggerOf(native, {})
  const stream = await openHostStream((events) => host.openDoor(events), 'the program')
  const opening = loading.then((myelin) => openAppAgent(myelin, native, logger))
  const app = await opening.catch((error: unknown) => {
    stream.write(encodeFrame({ op: op.fail, ...json(describeFault(error)) }))
    throw error
  })
  await admit(stream, app, logger)
  await withDeadline(app.agent.close(), { clock, timeoutMs: closeMsMax, what: 'closing the agent' })
}

function admit(stream: ByteStream, app: AppAgent, logger: Logger): Promise<void> {
  const rights = new DoorRights('owner')
  const agent = new NarrowedAgent({
    agent: Object.assign(app.agent, { addresses: [], mesh: undefined }),
    shared: new SharedTypes(app.agent),
    rights,
    targets: app.names,
    runner: app.runner,
    method: (asked, connection) => methodFor(app, rights, asked, connection),
  })
  return new Promise((onClosed) => new DoorProgram(stream, { agent, logger, onClosed }))
}

function loggerOf(native: Native, own: LogFields): Logger {
  return {
    log: (level, event, fields) => {
      if (level !== 'warn' && level !== 'error') return
      const details = JSON.stringify({ ...own, ...fields })
      native.log(cText(`${level} ${event} ${redactAddresses(details)}`))
    },
    child: (fields) => loggerOf(native, { ...own, ...fields }),
  }
}
