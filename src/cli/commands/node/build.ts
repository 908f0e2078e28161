import {
  buildNodeImage,
  type NodeBuildRequest,
} from '../../../operations/build/build-node-image.ts'
import { SERFNODE_YML } from '../../../spec/node-file/project.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'

export const build = defineCommand<NodeBuildRequest & { json?: boolean }>({
  summary: 'build a node image from a project',
  description: `Checks ${SERFNODE_YML}, then builds the image with DIR/Dockerfile. Without a Dockerfile, it uses the image serfnode and adds the YAML and handlers/. Files that the YAML names are added if the Dockerfile does not copy them, and the ports in the YAML are exposed. Handler modules are type-checked and bundled if esbuild and TypeScript are installed. A Dockerfile that needs BuildKit is built with the BuildKit of the Docker engine.`,
  arguments: [argument('[dir]', 'the project; default: the current folder')],
  options: [
    option('-t, --tag <name>', "the image's name").makeOptionMandatory(),
    option('--from <image>', 'the base image; default: serfnode'),
    option('--pull', 'pull a newer base image if there is one'),
    option('--no-cache', 'build without the cache'),
    jsonOption(),
  ],
  examples: [
    ['serfnode build -t my_web', 'build my_web from the current folder'],
    [
      'serfnode build web -t my_web --from registry.example/serfnode:1',
      'with a base image of your own',
    ],
  ],
  runsIn: 'anywhere',
  run: async ({ json, ...request }, context) => {
    const id = await buildNodeImage(request, context)
    context.out.print(json ? JSON.stringify({ image: request.tag, id }) : request.tag)
    return 0
  },
})
