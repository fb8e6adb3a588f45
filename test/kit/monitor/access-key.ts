// An access key as the cluster stores it.

import { publicKeyOf } from '../../../src/api/signature.js';
import type { PrivateKey } from '../../../src/api/signed-request.js';
import type { AccessKey, Role } from '../../../src/config/cluster/access.js';

export function accessKeyOf(key: PrivateKey, role: Role, expiresUnixMs: number | null = null): AccessKey {
  return { name: key.name, role, publicKey: publicKeyOf(key), createdUnixMs: 0, expiresUnixMs };
}
