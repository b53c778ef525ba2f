// One call to a running agent, for programs that start often and have to be fast, such as hooks. It
// speaks the protocol of control-client.ts without loading the transports.

import { connect } from 'node:net'
import { MyelinError, readLines } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { ControlFault, ControlMethod, ControlMethods } from './control-protocol.ts'
import { controlSocket } from './socket-path.ts'

interface Answer<Result> {
  readonly result?: Result
  readonly error?: ControlFault
}

/** Rejects with the error of the method, or with `NODE_CONTROL` if the agent does not answer. */
export async function callAgent<Method extends ControlMethod>(
  home: string,
  method: Method,
  params: ControlMethods[Method]['params'],
): Promise<ControlMethods[Method]['result']> {
  const socket = connect(controlSocket(home))
  socket.write(`${JSON.stringify({ id: 1, method, params })}\n`)
  try {
    for await (const line of readLines(socket, Number.POSITIVE_INFINITY)) {
      const text = Buffer.from(line).toString()
      const { result, error } = JSON.parse(text) as Answer<ControlMethods[Method]['result']>
      if (error !== undefined) throw new MyelinError(error.code, error.message, error)
      return result as ControlMethods[Method]['result']
    }
  } finally {
    socket.destroy()
  }
  const message = `the agent in ${home} closed the connection; see its log`
  throw new NodeError('NODE_CONTROL', message, { kind: 'recoverable' })
}
