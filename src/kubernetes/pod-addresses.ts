// Finds the address of a pod by its name. The API server is asked first, because DNS caches the address of a deleted
// pod for up to half a minute. Either of them is enough, and neither is needed for a pod that is connected.

import { NOTFOUND, Resolver } from 'node:dns/promises';
import { isIPv6 } from 'node:net';
import * as z from 'zod/mini';
import type { KubernetesSettings } from '../config/file/schema.js';
import type { KubernetesApi } from './api.js';

export interface PodAddressesOptions {
  readonly settings: KubernetesSettings;
  readonly api: KubernetesApi;
  /** The name of this pod. */
  readonly self: string;
  /** The address at the other end of the link to a pod's monitor; null without a link. */
  readonly linkedAddressOf: (pod: string) => string | null;
  /** Removed pods are dialled for good, which must not load the API server. */
  readonly isRemoved: (pod: string) => boolean;
}

export const podSchema = z.object({ status: z.object({ podIP: z.optional(z.string()) }) });

export class PodAddresses {
  readonly #options: PodAddressesOptions;
  readonly #dns = new Resolver({ timeout: 1000, tries: 1 });
  readonly #answers = new Map<string, string | undefined>();

  constructor(options: PodAddressesOptions) {
    this.#options = options;
  }

  /** Rejects with a DNS error code. */
  async lookUp(pod: string): Promise<readonly string[]> {
    const { settings, self, linkedAddressOf, isRemoved } = this.#options;
    if (pod === self) return [settings.pod_address];
    // A link only confirms an answer: behind a proxy its address is not the pod's.
    const known = this.#answers.get(pod);
    if (known !== undefined && known === linkedAddressOf(pod)) return [known];
    const address = isRemoved(pod) ? undefined : await this.#askApiServer(pod);
    // DNS would cache its negative answer, and give it to clients after the pod has started.
    if (address === null) throw Object.assign(new Error(`the pod ${pod} has no address`), { code: NOTFOUND });
    const addresses = address === undefined ? await this.#askDns(pod) : [address];
    this.#answers.set(pod, addresses[0]);
    return addresses;
  }

  close(): void {
    this.#dns.cancel();
  }

  /** Null if the pod has no address; undefined if the request fails. */
  #askApiServer(name: string): Promise<string | null | undefined> {
    return this.#options.api.get({ kind: 'Pod', name }, podSchema).then(
      (pod) => pod?.status.podIP ?? null,
      () => undefined,
    );
  }

  #askDns(pod: string): Promise<string[]> {
    const { domain, pod_address } = this.#options.settings;
    return isIPv6(pod_address) ? this.#dns.resolve6(`${pod}.${domain}`) : this.#dns.resolve4(`${pod}.${domain}`);
  }
}
