import type { TestRequest } from './http-request.ts'

/** Sample requests for each operation, with the expected status and media type. */
export const CASES: Record<
  string,
  { path: string; request?: TestRequest; status?: number; type?: string }[]
> = {
  get_members: [{ path: '/v1/members' }],
  get_services: [{ path: '/v1/services' }, { path: '/v1/services?role=my%20role' }],
  get_replicas: [{ path: '/v1/replicas' }, { path: '/v1/replicas?project=shop&service=db' }],
  get_listing: [{ path: '/v1/listing' }],
  get_details: [{ path: '/v1/details' }],
  get_settings: [{ path: '/v1/settings' }],
  post_settings: [
    { path: '/v1/settings', status: 204, request: { body: { settings: { consul: 'on' } } } },
  ],
  get_names: [{ path: '/v1/names' }],
  get_leaders: [{ path: '/v1/leaders' }],
  post_drain: [{ path: '/v1/drain', status: 204 }],
  post_undrain: [{ path: '/v1/undrain', status: 204 }],
  post_lead: [{ path: '/v1/lead' }],
  get_node: [{ path: '/v1/node' }],
  get_children: [{ path: '/v1/children' }],
  get_children_child: [
    { path: '/v1/children/db' },
    { path: '/v1/children/nobody', status: 404, type: 'application/problem+json' },
  ],
  get_children_child_logs: [
    { path: '/v1/children/db/logs', type: 'application/x-ndjson' },
    {
      path: '/v1/children/db/logs',
      type: 'text/plain',
      request: { headers: { accept: 'text/plain' } },
    },
  ],
  post_children_child_restart: [{ path: '/v1/children/db/restart', status: 204 }],
  post_children_child_stop: [{ path: '/v1/children/db/stop', status: 204 }],
  post_children_child_start: [{ path: '/v1/children/db/start', status: 204 }],
  get_events: [{ path: '/v1/events' }, { path: '/v1/events?since=1&limit=1' }],
  post_events: [{ path: '/v1/events', status: 202, request: { body: { name: 'deploy' } } }],
  post_queries: [
    { path: '/v1/queries', request: { body: { name: 'load', filter: { role: 'web' } } } },
    {
      path: '/v1/queries',
      type: 'application/x-ndjson',
      request: { body: { name: 'load' }, headers: { accept: 'application/x-ndjson' } },
    },
  ],
  get_projects: [{ path: '/v1/projects' }],
  post_projects_project_up: [
    {
      path: '/v1/projects/shop/up',
      type: 'application/x-ndjson',
      request: { body: { services: {} } },
    },
  ],
  post_projects_project_scale: [
    {
      path: '/v1/projects/shop/scale',
      type: 'application/x-ndjson',
      request: { body: { replicas: { web: 2 } } },
    },
  ],
  post_projects_project_preview: [
    { path: '/v1/projects/shop/preview', request: { body: { services: {} } } },
  ],
  post_projects_project_down: [{ path: '/v1/projects/shop/down', type: 'application/x-ndjson' }],
  post_projects_project_place: [
    { path: '/v1/projects/shop/place', request: { body: { service: 'web', spec: {} } } },
  ],
  post_projects_project_reserve: [
    {
      path: '/v1/projects/shop/reserve',
      request: { body: { service: 'web', spec: {}, name: 'shop-web-run-1' } },
    },
  ],
  post_projects_project_replicas: [
    {
      path: '/v1/projects/shop/replicas',
      request: { body: { action: 'stop', replicas: [{ service: 'web', number: 1 }] } },
      status: 204,
    },
  ],
  post_projects_project_files: [
    {
      path: '/v1/projects/shop/files',
      request: { body: { service: 'web', files: [{ path: '/run/secrets/key', content: 'aw==' }] } },
    },
  ],
  post_projects_project_rollback: [
    {
      path: '/v1/projects/shop/rollback',
      type: 'application/x-ndjson',
      request: { body: { service: 'web' } },
    },
  ],
  post_projects_project_revert: [
    {
      path: '/v1/projects/shop/revert',
      type: 'application/x-ndjson',
      request: { body: { services: [{ service: 'web', release: '1.h1', from: 'b' }] } },
    },
  ],
  get_releases: [{ path: '/v1/releases?project=shop' }],
  post_images_resolve: [{ path: '/v1/images/resolve', request: { body: { names: ['web'] } } }],
  post_images_obtained: [
    {
      path: '/v1/images/obtained',
      status: 204,
      request: {
        body: { images: [{ id: 'a'.repeat(64), name: 'web', is_new: true, is_for_deploy: true }] },
      },
    },
  ],
  post_images_fetch: [
    {
      path: '/v1/images/fetch',
      status: 204,
      request: { body: { image: 'web', image_id: 'a'.repeat(64), image_mark: 'b' } },
    },
  ],
  post_images_logins: [
    {
      path: '/v1/images/logins',
      status: 204,
      request: { body: { logins: [{ digest: 'web@sha256:1', login: { identitytoken: 't' } }] } },
    },
  ],
  get_images_logins: [{ path: '/v1/images/logins?digest=web@sha256:1' }],
  get_images_archive: [
    { path: `/v1/images/archive?id=${'a'.repeat(64)}&omit=1`, type: 'application/octet-stream' },
  ],
  get_previous_logs: [
    { path: '/v1/previous-logs?project=shop&since=1.5', type: 'application/x-ndjson' },
  ],
  post_previous_logs_delete: [
    { path: '/v1/previous-logs/delete', status: 204, request: { body: { project: 'shop' } } },
  ],
  get_moments: [{ path: '/v1/moments' }],
  get_usage: [{ path: '/v1/usage' }, { path: '/v1/usage?only=machine' }],
  get_hosts: [{ path: '/v1/hosts' }],
  post_hosts_host: [{ path: '/v1/hosts/h1', status: 204, request: { body: { drained: true } } }],
  post_volumes_forget: [
    { path: '/v1/volumes/forget', status: 204, request: { body: { volumes: [] } } },
  ],
  get_risks: [{ path: '/v1/risks' }],
  post_risks_reported: [
    { path: '/v1/risks/reported', status: 204, request: { body: { digest: 'ab12' } } },
  ],
  post_rebalance: [{ path: '/v1/rebalance', status: 204 }],
  get_alerts: [{ path: '/v1/alerts' }],
  post_alerts_test: [{ path: '/v1/alerts/test' }],
  get_jobs: [{ path: '/v1/jobs' }],
  post_jobs_project_service_run: [{ path: '/v1/jobs/shop/backup/run' }],
  get_load: [{ path: '/v1/load' }],
  post_volumes_move: [{ path: '/v1/volumes/move', request: { body: { service: 'shop/db' } } }],
  post_volumes_copy: [
    { path: '/v1/volumes/copy', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_cancel: [
    { path: '/v1/volumes/cancel', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_promote: [
    { path: '/v1/volumes/promote', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_snapshot: [{ path: '/v1/volumes/snapshot', request: { body: { volume: 'data' } } }],
  post_volumes_import: [
    {
      path: '/v1/volumes/import',
      request: { body: { volume: 'data', id: '20270115-020011-ab12' } },
    },
  ],
  get_volumes_sets: [{ path: '/v1/volumes/sets' }],
  post_volumes_snapshot_set: [
    {
      path: '/v1/volumes/snapshot-set',
      request: { body: { id: '20270115-020011-ab12', volumes: ['data'], peers: [] } },
    },
  ],
  post_volumes_import_set: [
    {
      path: '/v1/volumes/import-set',
      request: { body: { id: '20270115-020011-ab12', volumes: [{ name: 'data' }] } },
    },
  ],
  post_volumes_lease: [
    { path: '/v1/volumes/lease', request: { body: { id: '20270115-020011-ab12' } } },
  ],
  post_volumes_accept: [{ path: '/v1/volumes/accept', request: { body: { volume: 'data' } } }],
  post_volumes_convert: [
    {
      path: '/v1/volumes/convert',
      request: {
        body: {
          id: '20270115-020011-ab12',
          project: 'shop',
          source: '/srv/data',
          volume: 'shop_data',
          key: 'data',
        },
      },
    },
  ],
  post_volumes_cancel_conversion: [
    { path: '/v1/volumes/cancel-conversion', request: { body: { volume: 'data' } } },
  ],
  get_kv: [{ path: '/v1/kv' }],
  post_kv: [{ path: '/v1/kv', status: 204, request: { body: { key: 'a', value: null } } }],
  get_records_table: [{ path: '/v1/records/kv' }],
  get_handlers: [{ path: '/v1/handlers' }],
  get_channels: [{ path: '/v1/channels' }],
  get_logs: [{ path: '/v1/logs', type: 'application/x-ndjson' }],
  get_bodies_digest: [{ path: `/v1/bodies/${'d'.repeat(43)}`, type: 'application/octet-stream' }],
  get_nodes_node_path: [{ path: '/v1/nodes/web-1/handlers' }],
  get_keys: [{ path: '/v1/keys' }],
  get_keys_ingress: [{ path: '/v1/keys/ingress' }],
  post_keys_rotate: [{ path: '/v1/keys/rotate' }],
  post_keys_replace: [{ path: '/v1/keys/replace', request: { body: { exclude: ['h3'] } } }],
  post_keys_rejoin: [{ path: '/v1/keys/rejoin', status: 204, request: { body: { token: 'SN1' } } }],
  post_keys_secret: [
    { path: '/v1/keys/secret', request: { body: { cluster: '0123456789abcdef', member: 'a.1' } } },
  ],
  get_healthz: [{ path: '/healthz' }],
  get_readyz: [{ path: '/readyz' }],
  get_metrics: [{ path: '/metrics', type: 'text/plain' }],
  get_openapi_json: [{ path: '/v1/openapi.json' }],
}
