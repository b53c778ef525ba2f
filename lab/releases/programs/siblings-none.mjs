// The only program of an agent addresses that agent, and publishes what it subscribes to.

import { log, startAgent } from './kit.mjs'

await using agent = await startAgent('solo', { home: 'solo', control: true })
agent.handle('json', () => log('handled'))
agent.topics.subscribe('news', () => log('received'))
const code = (error) => error.code
log(await agent.request(agent.id, 'json', 1).catch(code))
log(await agent.send(agent.id, 'json', 1).catch(code))
log(await agent.mail.send(agent.id, 'json', 1).catch(code))
log(await agent.topics.publish('news', 1, { type: 'json' }).catch(code))
