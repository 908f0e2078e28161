import type {
  DeployedMount,
  FolderNote,
  PathFacts,
  PlacedMount,
} from '../../../src/operations/mounts/path-facts.ts'
import type { PathScan } from '../../../src/runtime/mounts/probe/scan-path.ts'

export const filled = (hash = 'a'): PathScan => ({ type: 'folder', hasContent: true, hash })
export const EMPTY: PathScan = { type: 'folder', hasContent: false, hash: 'empty', files: 0 }

type Scans = Record<string, PathScan>

type Situation = {
  /** Without it, `up` runs on h1. */
  laptop?: Scans
  h1?: Scans
  h2?: Scans | 'dead'
  notesOnH1?: FolderNote[]
  notesOnH2?: FolderNote[]
  deployed?: Partial<DeployedMount>[]
}

/** The project is in /shop, and h1 takes the command. */
export const facts = ({
  laptop,
  h1 = {},
  h2 = {},
  notesOnH1 = [],
  notesOnH2 = [],
  deployed = [],
}: Situation): PathFacts => {
  const hosts = new Map([['h1', { scans: new Map(Object.entries(h1)), notes: notesOnH1 }]])
  if (h2 !== 'dead') hosts.set('h2', { scans: new Map(Object.entries(h2)), notes: notesOnH2 })
  return {
    project: 'shop',
    directory: '/shop',
    self: 'h1',
    isOnHost: !laptop,
    names: new Map(['h1', 'h2'].map((id) => [id, id])),
    hosts,
    local: new Map(Object.entries(laptop ?? h1)),
    deployed: deployed.map((each) => ({
      service: 'app',
      source: '/shop/x',
      path: './x',
      target: '/x',
      hosts: [],
      ...each,
    })),
  }
}

/** `./x:/x:ro` of the service `app`. */
export const mount = (changes: Partial<PlacedMount> = {}): PlacedMount => ({
  service: 'app',
  index: 0,
  source: '/shop/x',
  path: './x',
  target: '/x',
  isReadOnly: true,
  isData: false,
  selectsHosts: false,
  isGlobal: false,
  isPerHost: false,
  mayCreate: true,
  ...changes,
})
