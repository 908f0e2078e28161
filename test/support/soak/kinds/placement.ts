import { MEMBER_SERVICE } from '../app/compose-file.ts'
import type { Action } from './kind.ts'

export const PLACEMENT_ACTIONS: Action[] = [
  {
    type: 'action',
    name: 'scale',
    intend: ({ current, pick }) => {
      const replicas = pick([2, 3, 4].filter((count) => count !== current.replicas))
      return { argv: ['scale', `web=${replicas}`], outcome: { replicas: [replicas] } }
    },
  },
  {
    type: 'action',
    name: 'drain',
    intend: ({ host }) => ({
      argv: ['host', 'drain', host],
      outcome: { drained: host },
      afterwards: ['host', 'undrain', host],
    }),
  },
  {
    type: 'action',
    name: 'member-restart',
    intend: () => ({ argv: ['restart', MEMBER_SERVICE], outcome: {} }),
  },
  { type: 'action', name: 'rebalance', intend: () => ({ argv: ['rebalance'], outcome: {} }) },
]
