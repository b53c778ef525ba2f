import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { compliance, missingTools } from '../../compliance/compliance.ts'
import { inFolder, readmeBlock, runIn } from '../../compliance/example.ts'
import { streamOutcomes } from '../../compliance/unfinished-streams.ts'

const folder = resolve(import.meta.dirname, '..')
const built = resolve(folder, '../../dist/sdks/rust')
const needs = ['cargo']

compliance({
  language: 'Rust',
  needs,
  folder,
  build: ['cargo', 'test', '--target-dir', built],
  driver: [resolve(built, 'debug/examples/driver')],
})

async function writeProgram(place: string, source: string): Promise<void> {
  await runIn(place, ['cargo', 'init', '--name', 'example', '--vcs', 'none'])
  const install = readmeBlock(folder, 'sh').replace('/path/to/myelin/sdks/rust', folder)
  await runIn(place, install.trim().split(' '))
  writeFileSync(join(place, 'src/main.rs'), source)
}

test('the example of the Rust package runs as written', { skip: missingTools(needs) }, () =>
  inFolder(async (place) => {
    await writeProgram(place, readmeBlock(folder, 'rust'))
    assert.equal(await runIn(place, ['cargo', 'run', '-q']), 'Hello, Alice\n')
  }),
)

const dropping = `use std::io::{read_to_string, Write};
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let agent = myelin::Agent::start(&[])?;
    agent.join(&std::env::args().nth(1).expect("an invitation"))?;
    let outcome = || agent.request("store", "outcome", b"", None);
    println!("{}", read_to_string(agent.stream("store", "download")?)?);
    outcome()?;
    agent.stream("store", "upload")?.finish_on_drop().write_all(b"whole")?;
    outcome()?;
    for _ in 0..2 {
        println!("next");
        agent.stream("store", "upload")?.write_all(b"half")?;
        outcome()?;
    }
    Ok(())
}`

test(
  'a dropped stream is finished, or aborted with one warning',
  { skip: missingTools(needs) },
  () =>
    inFolder(async (place) => {
      await writeProgram(place, dropping)
      const outcomes = await streamOutcomes(async (invitation) => {
        const said = await runIn(place, ['sh', '-c', 'cargo run -q "$0" 2>&1', invitation])
        assert.match(said, /^all\nnext\nmyelin: .* aborted; call finish.*\nnext\n$/)
      })
      assert.deepEqual(outcomes, ['', 'whole', 'SESSION_STREAM_RESET', 'SESSION_STREAM_RESET'])
    }),
)
