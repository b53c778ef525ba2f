// The files of a user's project: a program to bundle, and an application of Next.js.

/** Uses a home, the thread of the audit log, mail and jobs. */
const work = `
import { mkdtempSync } from 'node:fs'
import { createAgent } from 'myelin'

export async function work(listen = ['/ip4/127.0.0.1/tcp/0']) {
  const home = () => mkdtempSync('home-')
  const alice = await createAgent({ home: home(), listen, audit: { mode: 'required' } })
  const bob = await createAgent({ name: 'bob', home: home() })
  try {
    alice.handle('echo', ({ payload }) => payload)
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
    const { payload } = await bob.request(alice.id, 'echo', Uint8Array.of(7))
    const { level } = await bob.send(alice.id, 'data', Uint8Array.of(4), { receipt: 'stored' })
    bob.jobs.work('shout', ({ input }) => input.toUpperCase())
    const job = await alice.jobs.submit('shout', 'hello')
    return [payload, level, await job.result()].join(' ')
  } finally {
    await bob.close()
    await alice.close()
  }
}`

export const workResult = '7 stored HELLO'

export const projectFiles: Readonly<Record<string, string>> = {
  'package.json': '{ "private": true, "type": "module" }',
  'pnpm-workspace.yaml': 'strictPeerDependencies: true\nstrictDepBuilds: false\n',
  'work.js': work,
  'plain.js': `import { work } from './work.js'
    work().then(console.log)`,
  'traced.js': `import { trace } from '@opentelemetry/api'
    import * as sdk from '@opentelemetry/sdk-trace-base'
    import { work } from './work.js'
    const spans = new sdk.InMemorySpanExporter()
    const spanProcessors = [new sdk.SimpleSpanProcessor(spans)]
    trace.setGlobalTracerProvider(new sdk.BasicTracerProvider({ spanProcessors }))
    work(['/ip4/127.0.0.1/tcp/0/ws']).then((text) => console.log(text, spans.getFinishedSpans().length > 0))`,
  'collector.js': `import { createAgent } from 'myelin'
    try {
      await using agent = await createAgent({ traces: { url: 'http://127.0.0.1:' + process.argv[2] } })
      await agent.jobs.submit('shout', 'hello')
      console.log('traced')
    } catch ({ code, message }) {
      console.log(code, message)
    }`,
  'libp2p.js': `import { createAgent } from 'myelin'
    createAgent({ libp2p: { isOn: true, listen: ['/ip4/127.0.0.1/tcp/0'] } })
      .then((agent) => agent.close())
      .then(() => console.log('started'), ({ code, message }) => console.log(code, message))`,
  'types/program.ts': `import { createAgent } from 'myelin'
    await using agent = await createAgent()
    console.log(agent.id)`,
  'types/tsconfig.json':
    '{ "compilerOptions": { "strict": true, "module": "nodenext", "noEmit": true } }',
  'app/ask/route.js': `import { work } from '../../work.js'
    export const dynamic = 'force-dynamic'
    export const GET = async () => new Response(await work())`,
}
