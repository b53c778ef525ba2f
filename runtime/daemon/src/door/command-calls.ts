// Makes the calls of a command. It may call every method, and gets each result as it is.

import type { Duplex } from 'node:stream'
import type { DoorRights } from '@myelin/door'
import {
  type AskedCall,
  fitted,
  forbidden,
  type PermittedMethod,
  readCall,
  type Upgrade,
} from '@myelin/door'
import type { ControlParts } from '../control/control-parts.ts'
import type { ControlMethod } from '../control/control-protocol.ts'
import { callControlMethod } from '../control/method-table.ts'
import { upgradeTo } from './upgraded-socket.ts'

export function commandMethod(
  asked: AskedCall,
  { rights, connection, ...parts }: ControlParts & Caller,
): PermittedMethod {
  const { params, values, encode } = readCall(asked)
  const method: PermittedMethod & { upgrade?: Upgrade } = {
    check: () => {
      if (!rights.isCommand) throw forbidden(`call "${asked.type}"`)
    },
    run: (call) => {
      // What a method leaves running for its caller ends with the connection.
      const signal = AbortSignal.any([call, connection])
      const given = { ...parts, signal, connection, values, upgrade }
      return callControlMethod(asked.type as ControlMethod, params, given)
    },
    encode: (result) => fitted(asked, encode(result)),
  }
  const upgrade = (take: (socket: Duplex) => void): void => {
    method.upgrade = upgradeTo(take)
  }
  return method
}

interface Caller {
  readonly rights: DoorRights
  readonly connection: AbortSignal
}
