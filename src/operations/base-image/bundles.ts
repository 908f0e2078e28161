/**
 * The bundles that the image runs (`dist/NAME.cjs`), each mapped to the folder of its main.ts under
 * `src`.
 */
export const BUNDLES = {
  agent: 'agent',
  cli: 'cli',
  'module-host': 'events/handlers/module-host',
  'host-address': 'network/advertise/host-address',
  'host-probe': 'agent/host-probe',
  'image-sender': 'operations/deploy/image-sender',
  'path-probe': 'runtime/mounts/probe',
}

/** For these, `NAME.cjs` is the launcher, and the program is in `NAME.bundle.cjs`. */
export const CACHED_BUNDLES: readonly string[] = ['agent', 'cli']
