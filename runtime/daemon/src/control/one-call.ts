// One call to a running agent, with the types of its methods. It loads next to nothing.

import { callAgent as call } from '@myelin/door/call'
import type { ControlMethod, ControlMethods } from './control-protocol.ts'

export { homeSocket, openCall } from '@myelin/door/call'

/** Rejects with the error of the method, or with `NODE_CONTROL` if the agent does not answer. */
export const callAgent = call as <Method extends ControlMethod>(
  home: string,
  method: Method,
  params: ControlMethods[Method]['params'],
) => Promise<ControlMethods[Method]['result']>
