// Builds what the package ships: the CLI, the bundles of the image, and the module `serfnode` with its
// types. npm runs this after an install in a checkout, before it packs, and when it installs from git.
import { loadTypeScript } from './fresh-command.mjs'

if (await loadTypeScript()) {
  const { bundle } = await import('./setup/bundle.ts')
  const { buildClient } = await import('./setup/client.ts')
  await Promise.all([bundle(), buildClient()])
} else {
  // `npm ci --omit=dev` must not fail here, but a package without dist/ would be useless.
  console.error('dist/ is not built, since its tools are missing; `npm ci` installs them')
  process.exitCode = process.env.npm_command === 'pack' ? 1 : 0
}
