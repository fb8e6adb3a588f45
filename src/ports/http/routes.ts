/** Every path that the HTTP interface answers, with its method; docs/reference/http.md explains each. */
export const ROUTES = [
  { method: 'GET', path: '/' },
  { method: 'GET', path: '/page/:version/*name' },
  { method: 'GET', path: '/api/v1/live' },
  { method: 'GET', path: '/api/v1/groups' },
  { method: 'GET', path: '/api/v1/groups/:name' },
  { method: 'GET', path: '/api/v1/groups/:name/live' },
  { method: 'GET', path: '/api/v1/groups/:name/addresses' },
  { method: 'GET', path: '/api/v1/groups/:name/history' },
  { method: 'GET', path: '/api/v1/groups/:name/events' },
  { method: 'GET', path: '/api/v1/groups/:name/check' },
  { method: 'GET', path: '/api/v1/groups/:name/why' },
  { method: 'GET', path: '/api/v1/groups/:name/preview' },
  { method: 'PUT', path: '/api/v1/groups/:name/order' },
  { method: 'POST', path: '/api/v1/groups/:name/failover' },
  { method: 'POST', path: '/api/v1/groups/:name/pause' },
  { method: 'POST', path: '/api/v1/groups/:name/resume' },
  { method: 'GET', path: '/api/v1/groups/:name/lost' },
  { method: 'POST', path: '/api/v1/groups/:name/lost/:id/drop' },
  { method: 'POST', path: '/api/v1/groups/:name/give-up' },
  { method: 'POST', path: '/api/v1/groups/:name/members/add' },
  { method: 'POST', path: '/api/v1/groups/:name/members/remove' },
  { method: 'POST', path: '/api/v1/groups/:name/members/reset' },
  { method: 'GET', path: '/api/v1/groups/:name/notifications' },
  { method: 'POST', path: '/api/v1/groups/:name/notifications/test' },
  { method: 'POST', path: '/api/v1/groups/:name/drain' },
  { method: 'POST', path: '/api/v1/groups/:name/undrain' },
  { method: 'POST', path: '/api/v1/groups/:name/rebalance' },
  { method: 'GET', path: '/api/v1/host' },
  { method: 'POST', path: '/api/v1/host/drain' },
  { method: 'POST', path: '/api/v1/host/undrain' },
  { method: 'GET', path: '/api/v1/diagnosis' },
  { method: 'GET', path: '/api/v1/nonce' },
  { method: 'GET', path: '/healthz' },
  { method: 'GET', path: '/metrics' },
] as const;

export type RoutePath = (typeof ROUTES)[number]['path'];

/** What may follow the question mark of a path. Other paths have no such keys. */
export const ROUTE_KEYS: Readonly<Partial<Record<RoutePath, readonly string[]>>> = {
  '/api/v1/groups/:name/history': ['limit'],
  '/api/v1/groups/:name/events': ['limit'],
  '/api/v1/groups/:name/preview': ['order', 'accept_loss_bytes', 'force', 'reset', 'planned'],
};
