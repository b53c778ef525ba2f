import { type Use, withoutDuties } from '@myelin/fixtures/duties'
import { freePort, patientMs } from '@myelin/testkit'

const noState = withoutDuties('It is a way to connect, and stores nothing.')

export const uses: readonly Use[] = [
  {
    title: 'QUIC',
    play: {
      scene: 'first pair',
      prepare: async ({ all }) => {
        for (const { listen } of all) listen.push(`/ip4/127.0.0.1/udp/${await freePort()}/quic-v1`)
      },
      work: (at, _word, { ann, bob }) =>
        at.call('ping', { to: (at === ann ? bob : ann).id, timeoutMs: patientMs(5000) }),
    },
    duties: {
      ...noState,
      restart: { says: 'Peers connect again.' },
      health: {
        says: '`doctor` names what speaks QUIC.',
        shownBy: {
          path: 'apps/cli/test/doctor.test.ts',
          title: 'what speaks QUIC is named, with the reasons why nothing better does',
        },
      },
      restore: { says: 'Peers connect again.', outcome: 'goes on' },
      removal: {
        says: 'Closes the session.',
        hasPart: ({ ann, last }) =>
          last.call('ping', { to: ann.id, timeoutMs: 2000 }).then(
            () => true,
            () => false,
          ),
      },
    },
  },
]
