// The same program on the client of NATS. A mail is a publication that JetStream confirms when it has synced it.
//
//   URL serve
//   URL once
//   URL request|mail COUNT

import { connect } from '@nats-io/transport-node'
import { paced, question, requireAnswer } from './calls.mjs'

const [servers, task, count] = process.argv.slice(2)
const connection = await connect({ servers })
const ask = async (subject, value) =>
  (await connection.request(subject, JSON.stringify(value))).json()
const askJetStream = async (subject, value) => {
  const { error } = await ask(subject, value)
  if (error !== undefined) throw new Error(error.description)
}

if (task === 'serve') {
  const callback = (_, message) =>
    message.respond(JSON.stringify({ length: message.json().content.length }))
  connection.subscribe('ask', { callback })
  await askJetStream('$JS.API.STREAM.CREATE.mail', { name: 'mail', subjects: ['mail'] })
  console.log('ready')
} else {
  const request = async () => requireAnswer(await ask('ask', question))
  const mail = () => askJetStream('mail', question)
  await (task === 'once' ? request() : paced({ request, mail }[task], count))
  await connection.close()
}
