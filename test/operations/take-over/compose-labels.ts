/** The labels that Docker Compose gives to a container such as `shop/db/1`, or to a one-off `shop/db`. */
export const composeLabels = (key: string): Record<string, string> => {
  const [project = '', service = '', number] = key.split('/')
  return {
    'com.docker.compose.project': project,
    'com.docker.compose.service': service,
    'com.docker.compose.config-hash': 'abc',
    'com.docker.compose.oneoff': number ? 'False' : 'True',
    ...(number && { 'com.docker.compose.container-number': number }),
  }
}
