// Builds what the package ships: the CLI, the bundles of the image, and the module `serfnode` with its types.
import { bundle } from './setup/bundle.ts'
import { buildClient } from './setup/client.ts'

await Promise.all([bundle(), buildClient()])
