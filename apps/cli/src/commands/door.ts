// myelin door: connects programs in other languages with an agent.

import { isatty } from 'node:tty'
import { agentOptions, defineCommand, numberOption, usageError } from '@myelin/command'
import { aborted, daemonOptions, settingFlags } from '../agent/agent-daemon.ts'
import { meshOptions } from '../agent/mesh-agent.ts'

export const door = defineCommand({
  name: 'door',
  isService: true,
  summary: 'Serve the SDK protocol for programs in other languages.',
  details: [
    'A program starts this command and exchanges binary frames with it over the standard input and output. The packages for Python, C, Go, Java and Rust do this for you; see docs/guides/programs/other-languages.md.',
    'If the agent of the home is running, the program shares it. Otherwise the agent runs inside this command, and ends with the program. Without --home, it is a new agent that lives in memory, whatever is in this folder.',
    'After SIGTERM or SIGINT, the agent waits for its program to end. A second signal ends it at once.',
    'With --socket, programs connect to a socket instead, for example in a container. --only-type and --only-peer limit what they can do.',
  ],
  options: {
    socket: {
      kind: 'text',
      value: 'PATH',
      describes: 'Listen on this Unix socket, for programs that share the running agent.',
    },
    find: {
      kind: 'flag',
      describes:
        'Print the socket of the running agent that commands mean here, and start nothing.',
    },
    'wait-ms': {
      kind: 'text',
      value: 'MS',
      describes: 'With --find, wait this long for the agent to start.',
    },
    stay: {
      kind: 'flag',
      describes: 'When the program ends, keep the agent running as long as others share it.',
    },
    'only-type': {
      kind: 'text',
      value: 'TYPE',
      repeats: true,
      describes: 'Allow only messages and topics with this name, or with this beginning: "task-*".',
    },
    'only-peer': {
      kind: 'text',
      value: 'AGENT',
      repeats: true,
      describes: 'Allow only this peer, by its id or name.',
    },
    ...meshOptions,
    ...daemonOptions,
    ...agentOptions,
  },
  examples: [
    'myelin door --home ./alice',
    'myelin door --find',
    "myelin door --socket ./worker.sock --only-type 'task-*' --only-peer alice",
  ],
  run: async ({ options, environment, signal, output }) => {
    const { serveDoorHere, serveDoorAt } = await import('../door/door-service.ts')
    const flags = settingFlags(options, output.isJson)
    const types = options['only-type']
    const peers = options['only-peer']
    const only = { ...(types.length > 0 && { types }), ...(peers.length > 0 && { peers }) }
    const request = { options, environment, flags, only, signal }
    const waitMs = numberOption('wait-ms', options['wait-ms'], { min: 0, max: 2 ** 31 })
    const serves = options.socket !== undefined || types.length + peers.length > 0 || options.mesh
    if (options.find ? serves : waitMs !== undefined)
      throw usageError('--wait-ms needs --find, and --find takes no --socket, --mesh or limits')
    // The signal that stops a service or a process group has reached the program too, which needs
    // its agent to finish its work. At a terminal there is no program.
    const ending = isatty(0) ? signal : new AbortController().signal
    if (options.find) {
      const { findDoor } = await import('../door/find-door.ts')
      const found = await findDoor(request, waitMs)
      output.result(found, () => [found.socket])
    } else if (options.socket === undefined) await serveDoorHere({ ...request, signal: ending })
    else {
      const { home, close } = await serveDoorAt(options.socket, request)
      output.result({ socket: options.socket, home }, () => [`socket ${options.socket}`])
      await aborted(signal)
      await close()
    }
    return 0
  },
})
