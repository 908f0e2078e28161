import { newSecret } from '../../../cluster/secret/secret.ts'
import { encodeToken } from '../../../cluster/secret/token.ts'
import { issueToken } from '../../../operations/keys/issue-token.ts'
import { defineCommand, jsonOption, nodeOption, option } from '../../command.ts'

type TokenCommandOptions = { json?: boolean; new?: boolean }

export const token = defineCommand<TokenCommandOptions>({
  summary: 'print the token that nodes need to join this cluster',
  description:
    'Keep the token secret: anybody who has it can join the cluster and do anything in it. Give it to a node as a file (SERFNODE_TOKEN_FILE), not on a command line.',
  arguments: [],
  options: [
    option('--new', 'a token for a new cluster; its nodes can then start in any order'),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode token > cluster.token', 'write the token to a file'],
    [
      'docker run -d --restart unless-stopped -v $PWD/cluster.token:/cluster.token:ro -e SERFNODE_TOKEN_FILE=/cluster.token IMAGE',
      'join with that file on another host',
    ],
    [
      'docker run --rm serfnode token --new | docker secret create serfnode_token -',
      'create a secret for the services of a Docker Swarm',
    ],
  ],
  runsIn: 'node',
  needsNoNode: ({ new: isNew }) => isNew === true,
  run: async ({ json, new: isNew }, context) => {
    const text = isNew ? encodeToken({ ...newSecret(), seeds: [] }) : await issueToken(context)
    context.out.print(json ? JSON.stringify({ token: text }) : text)
    return 0
  },
})
