// myelin a2a serve: offers assistants, peers and jobs to programs that speak A2A.

import { once } from 'node:events'
import { numberOption, usageError } from '@myelin/command'
import { defineA2a } from '../a2a-command.ts'
import { withSdk } from '../with-sdk.ts'

export const a2aServe = defineA2a({
  name: 'a2a serve',
  isService: true,
  summary: 'Offer assistants, peers and jobs to programs that speak A2A.',
  details: [
    'Each ASSISTANT gets an agent card at /NAME/.well-known/agent-card.json, and the first one at the root, too. A message to it becomes a letter, and the answer the result of the task. "human" is the person who owns the machine.',
    'Each client needs a token or a certificate. Yours is new at each start, in the file myelin-a2a-token of the home; others get a lasting one from "myelin a2a token". Beyond loopback, the server needs TLS: its own, or that of a proxy at --url.',
    'Tasks are stored in the home of the agent, so they survive a restart.',
  ],
  options: {
    host: { kind: 'text', value: 'IP', describes: 'Address to listen on (default 127.0.0.1).' },
    port: { kind: 'text', value: 'PORT', describes: 'Port to listen on (default 4100).' },
    url: {
      kind: 'text',
      value: 'URL',
      describes: 'Address of a proxy in front of the server, as it stands in the cards.',
    },
    peer: {
      kind: 'text',
      value: 'NAME',
      repeats: true,
      describes: 'Also offer this peer: its handler gets the messages as requests.',
    },
    queue: {
      kind: 'text',
      value: 'QUEUE',
      repeats: true,
      describes: 'Also offer this queue: each message becomes a job, whose parts stream.',
    },
    history: {
      kind: 'flag',
      describes: 'Give queues and peers the client and the whole conversation with each message.',
    },
    description: {
      kind: 'text',
      value: 'NAME=TEXT',
      repeats: true,
      describes: 'What the card of this assistant, peer or queue says that it does.',
    },
    type: {
      kind: 'text',
      value: 'TYPE',
      describes: 'Message type of the requests to peers (default data).',
    },
    cert: { kind: 'text', value: 'FILE', describes: 'Certificate of the server, in PEM.' },
    key: { kind: 'text', value: 'FILE', describes: 'Key of this certificate, in PEM.' },
    'client-ca': {
      kind: 'text',
      value: 'FILE',
      describes: 'Authority of client certificates, in PEM. Their common name is the client.',
    },
    'allow-webhook': {
      kind: 'text',
      value: 'HOST',
      repeats: true,
      describes: 'Host in a private network to which notifications may be sent.',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent in this folder instead of the one of this machine.',
    },
  },
  operands: {
    assistant: { describes: 'Names of assistants.', optional: true, repeats: true },
  },
  examples: [
    'myelin a2a serve reviewer',
    'myelin a2a serve human --port 4100',
    'myelin a2a serve --peer bob --type data',
    'myelin a2a serve --queue chat --history',
    'myelin a2a serve --queue shout --description "shout=Writes a text in capitals."',
  ],
  run: async ({ options, operands, environment, host, output, signal }) => {
    const { assistant: assistants } = operands
    if (assistants.length + options.peer.length + options.queue.length === 0)
      throw usageError(
        'name an assistant or a peer, or a --queue; usage: myelin a2a serve ASSISTANT… [options]',
      )
    const port = numberOption('port', options.port, { min: 0, max: 65_535 }) ?? 4100
    const { openA2aServer } = await withSdk()
    const request = { ...options, port, assistants, environment, output }
    await using server = await openA2aServer(host, request)
    const { url, cards, tokenFile } = server
    output.record({ event: 'ready', url, agents: cards, tokenFile }, () =>
      [...cards.map((card) => `listening: ${card}`), `token in ${tokenFile}`].join('\n'),
    )
    if (!signal.aborted) await once(signal, 'abort')
    return 0
  },
})
