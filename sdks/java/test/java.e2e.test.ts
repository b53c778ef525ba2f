import assert from 'node:assert/strict'
import { cpSync, globSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { javaLibraries } from '@myelin/fixtures/java-libraries'
import { compliance, missingTools } from '../../compliance/compliance.ts'
import { inFolder, readmeBlock, runIn } from '../../compliance/example.ts'
import { streamOutcomes } from '../../compliance/unfinished-streams.ts'

const folder = resolve(import.meta.dirname, '..')
const built = resolve(folder, '../../dist/sdks/java')
const sources = globSync('{src/myelin,compliance}/*.java', { cwd: folder })
const needs = ['java', 'javac', 'mvn']
const libraries = missingTools(needs) ? '' : javaLibraries()
/** Short programs end before the optimizing compiler has paid off. */
const quick = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

compliance({
  language: 'Java',
  needs,
  folder,
  build: [
    'javac',
    ...quick.map((flag) => `-J${flag}`),
    '-Xlint:all',
    '-Werror',
    '-cp',
    libraries,
    '-d',
    built,
    ...sources,
  ],
  driver: ['java', ...quick, '-cp', `${built}:${libraries}`, 'Driver'],
})

test(
  'the example of the Java package runs as written',
  { tags: ['slow'], skip: missingTools(needs) },
  () =>
    inFolder(async (place) => {
      for (const name of ['src', 'pom.xml'])
        cpSync(join(folder, name), join(place, name), { recursive: true })
      writeFileSync(join(place, 'Greeting.java'), readmeBlock(folder, 'java'))
      assert.equal(await runIn(place, ['sh', '-ec', readmeBlock(folder, 'sh')]), 'Hello, Alice\n')
    }),
)

const closing = `public class Closing {
    static volatile boolean fails;

    public static void main(String[] words) throws Exception {
        try (var agent = myelin.Agent.start()) {
            agent.join(words[0]).join();
            try (var stream = agent.openStream("store", "download").join()) {
                stream.input().readAllBytes();
            }
            agent.request("store", "outcome", new byte[0]).join();
            agent.accept("file", stream -> {
                try (stream) {
                    stream.output().write("whole".getBytes());
                    if (fails) throw new java.io.IOException("the disk has failed");
                    stream.finish();
                } catch (java.io.IOException caught) {
                    System.err.println(caught);
                }
            }).join();
            agent.request("store", "fetch", new byte[0]).join();
            fails = true;
            agent.request("store", "fetch", new byte[0]).join();
        }
    }
}`

test(
  'close finishes a whole download, and aborts what a handler has not finished',
  { tags: ['slow'], skip: missingTools(needs) },
  () =>
    inFolder(async (place) => {
      writeFileSync(join(place, 'Closing.java'), closing)
      await runIn(place, [
        'javac',
        '-cp',
        libraries,
        '-d',
        '.',
        '-sourcepath',
        join(folder, 'src'),
        'Closing.java',
      ])
      const outcomes = await streamOutcomes((invitation) =>
        runIn(place, ['java', ...quick, '-cp', `.:${libraries}`, 'Closing', invitation]),
      )
      assert.deepEqual(outcomes, ['', 'whole', 'SESSION_STREAM_RESET'])
    }),
)
