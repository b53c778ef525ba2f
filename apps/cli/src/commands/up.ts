// myelin up: runs the agent as a service in the foreground.

import type { Output } from '@myelin/command'
import { agentOptions, defineCommand, showValue } from '@myelin/command'
import type { Mailbox } from '@myelin/mail'
import type { DaemonOptions } from '@myelin/node'
import { daemonOptions, runDaemon, settingFlags } from '../agent/agent-daemon.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'
import { loadMeshSettings, meshOptions } from '../agent/mesh-agent.ts'
import { printArrival, roomOnStdout } from '../messages/heard-message.ts'

export const up = defineCommand({
  name: 'up',
  isService: true,
  summary: 'Run the agent in the foreground until you stop it.',
  details: [
    'The agent connects to its peers and stays connected. It answers echo and ping, and serves the other commands through a socket in its home. The settings log.* control the log; with --json, the log on the standard output is JSON. In a terminal, it shows which agents are there and logs only warnings and errors; add --set log.level=info to see more.',
    'In a terminal, and with --json, it prints messages that neither a program of the agent nor "myelin listen" handles. Otherwise they wait in the inbox; see "myelin inbox".',
    'In a folder without an agent, it starts the one that other commands mean, with its mesh; "myelin status" says which that is.',
    'With --mesh it needs no configuration. Agents that you start in several terminals find each other, on this machine and in the local network. If there is no agent in this folder, or it is running already, the command uses your agent of that --name, or without one your next free unnamed agent, and creates it if need be. Another machine needs your mesh key once; see "myelin mesh key".',
    '"myelin down", SIGTERM or SIGINT stops the agent, which has shutdown.drainMs to finish its work. A second signal ends it at once.',
  ],
  options: { ...meshOptions, ...daemonOptions, ...agentOptions },
  examples: [
    'myelin up',
    'myelin up --mesh',
    'myelin up --bitchat lan',
    'myelin up --home ./alice --listen /ip4/127.0.0.1/tcp/0 --set log.level=debug',
  ],
  run: async (context) => {
    const { options, environment, output, signal } = context
    const flags = settingFlags(options, output.isJson)
    const settings = await loadMeshSettings({
      options,
      environment,
      flags,
      isStart: true,
      isUp: true,
    })
    const readAgain = async () =>
      (await loadAgentSettings({ options, environment, flags, isQuiet: true, isStart: true }))
        .configuration
    // Messages are not written unasked to a file or a journal.
    const isRead = output.isTerminal || output.isJson
    const show: DaemonOptions['show'] = async (message) => {
      const heard = { ...message, shown: showValue(message.payload) }
      printArrival(output, heard)
      await roomOnStdout()
    }
    const { noteFilesInUse } = await import('@myelin/node')
    await runDaemon(settings, {
      output,
      environment,
      signal,
      logs: process.stdout,
      ...(isRead && { show }),
      prepare: ({ mail }) => {
        const files = settings.files.map(({ name }) => name)
        void noteFilesInUse(settings.home, { configuration: settings.configuration, files })
        if (output.isTerminal) tellOfMail(mail.box, output)
      },
      readAgain: settings.readAgain ?? readAgain,
    })
    return 0
  },
})

/** Tells the user how much mail waits to be read. */
function tellOfMail(mailbox: Mailbox, output: Output): void {
  let before = 0
  const look = () => {
    const { messages } = mailbox.stats.unread
    if (messages > before) output.note(`unread mail: ${messages}; read it with: myelin inbox`)
    before = messages
  }
  mailbox.watch(look)
  look()
}
