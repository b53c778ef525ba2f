// Losses that the checks of the storm must find (see list.ts). They are planted together, since a storm takes minutes.

export const plantedStormBugs = [
  {
    name: 'storm-losses',
    what: 'one mail, one group message, one vault entry and one job are confirmed and dropped',
    by: {
      storm: [
        'to agent-1: 1 were stored and are lost',
        'agent-1 lacks 1 of the kind note',
        'agent-1 lacks 1 of the kind entry',
        'agent-1 lacks 1 of the kind job',
      ],
    },
  },
] as const
