/** What a test file needs beside Node.js. */
export type Need = 'nothing' | 'serf' | 'engine'

/** The modules by which tests reach a real serf and a real engine. */
const WAYS: [Need, string[]][] = [
  [
    'engine',
    [
      'test/support/docker.ts',
      'test/support/lab/engine.ts',
      'test/drivers/docker/real-engine.ts',
      'test/runtime/stand-in-node.ts',
      'scripts/setup/dockerd.ts',
    ],
  ],
  ['serf', ['test/support/serf.ts']],
]

/** Told by what the file imports, so that nobody has to sort it. */
export const needOf = (imports: ReadonlySet<string>): Need =>
  WAYS.find(([, ways]) => ways.some((way) => imports.has(way)))?.[0] ?? 'nothing'
