// Views of a cluster that are written out, for the rules of `leave` and `host rm`. h1 goes, and has the data.
import type { CommandError } from '../../../src/lib/command-error.ts'
import type { PlacementView, ReplicaView } from '../../../src/views/placement-view.ts'
import type { ServiceView } from '../../../src/views/service-view.ts'
import { currentHost } from '../../cli/stocked-cluster.ts'

export const GONE = { state: 'gone' }
export const LEFT = { state: 'gone', left: true }

/** h1, h2 and so on, each with its changes. */
export const hostsWith = (...changes: object[]) =>
  changes.map((each, index) => currentHost(`h${index + 1}`, each))

export const replica = (service: string, changes: object = {}) =>
  ({
    ...{ project: 'shop', service, number: 1, host: 'h1', unfit: {} },
    ...{ ready: true, moving: false, ...changes },
  }) as ReplicaView

export const volume = (name: string, changes: object = {}) => ({
  ...{ name, host: 'h1', project: 'shop', service: 'db', state: 'used' },
  ...changes,
})

/** Of `data`, from h1 to h2. It is also a standby series, a move or a handover. */
export const transfer = (changes: object = {}) => ({
  ...{ id: '20270115-020011-ab12', from: 'h1', to: 'h2', volumes: ['data'], services: ['shop/db'] },
  ...{ state: 'standby', taken: '2027-01-15T02:00:11Z', kept: [], via: 'move', ...changes },
})

export const withFolder = (name: string, source: string, host = 'h1') =>
  ({
    project: 'shop',
    name,
    mounts: [{ source, is_data: true, hosts: [host] }],
  }) as never as ServiceView

/** For `assert.throws`. */
export const hinting =
  (hint: RegExp) =>
  (error: CommandError): boolean =>
    hint.test(`${error.facts['hint']}`)

export const placementWith = (parts: object = {}, custody: object = {}) =>
  ({
    ...{ self: 'h1', hosts: hostsWith({}, {}), replicas: [], volumes: [], ...parts },
    custody: { moves: [], standbys: [], handovers: [], copies: [], ...custody },
  }) as unknown as PlacementView
