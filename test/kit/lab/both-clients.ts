import type { Lab } from './lab.js';

/**
 * Starts two clients that write: one always uses the master on this host, the other asks the monitors for the master.
 */
export async function startBothClients(lab: Lab, master: number): Promise<void> {
  await lab.startClient('beside', { on: master, to: master });
  await lab.startClient('following', { on: lab.clientHost });
  await lab.waitForAcknowledged('beside');
  await lab.waitForAcknowledged('following', { by: master });
}
