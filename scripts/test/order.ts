const LONG_QUICK_FILES = [
  'surfaces/http/rude-callers',
  'placement/faults',
  'scripts/fresh-command',
  'surfaces/http/fuzz',
  'scripts/stop-signal',
  'surfaces/first-sight',
  'surfaces/dns/keep-dns',
  'surfaces/http/hostile-peers',
  'surfaces/http/watching',
  'surfaces/http/serving',
].map((file) => `test/${file}.test.ts`)

const LONG_STORIES = [
  'a-cluster-on-bare-hosts',
  'three-hosts-share-the-work',
  'a-deploy-that-is-cut-short',
  'a-bare-host-gets-docker',
  'hosts-that-cannot-be-deployed-to',
  'five-hosts',
  'seen-in-a-browser',
  'images-by-way-of-a-registry',
  'a-play-of-ones-own',
].map((story) => `test/e2e/hosts/${story}.test.ts`)

/** The longest files, which begin first: one that begins last has the machine for itself. */
export const FIRST: readonly string[] = [...LONG_STORIES, ...LONG_QUICK_FILES]

/**
 * Files that share what this machine has once. They run one after another: `npm run demo` is one, with its
 * names, its published ports and the node of the host.
 */
const SHARED: [string, RegExp][] = [
  ['demo', /e2e\/(the-(readme|demo|jobs|notebooks|notebooks-demo)|services)\./],
]

export const sharedBy = (file: string): string | undefined =>
  SHARED.find(([, files]) => files.test(file))?.[0]

/** Stories that look at all of the engine, where the containers of other tests would be in their way. */
export const runsAlone = (file: string): boolean => /\/the-(readme|demo|package)\./.test(file)

const rankOf = (file: string): number => {
  const at = FIRST.indexOf(file)
  if (at !== -1) return at
  return FIRST.length + (file.startsWith('test/e2e/') ? 0 : 1)
}

/** The longest first, then other stories, then short files. */
export const inOrder = (files: readonly string[]): string[] =>
  [...files].sort((a, b) => rankOf(a) - rankOf(b))
