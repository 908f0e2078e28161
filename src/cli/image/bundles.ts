/** The bundles that the image runs, `dist/NAME.cjs`, each by the folder of its main.ts in `src`. */
export const BUNDLES = {
  agent: 'agent',
  cli: 'cli',
  'module-host': 'events/handlers/module-host',
  'host-address': 'network/advertise/host-address',
}
