import { expect } from 'chai';
import type { KubernetesApi } from '../../../src/kubernetes/api.js';
import { PodAddresses } from '../../../src/kubernetes/pod-addresses.js';
import { settingsOf } from './pod-bed.js';

function lookUp(pod: object | null): Promise<readonly string[]> {
  const api: KubernetesApi = {
    get: (_object, schema) => Promise.resolve(pod && schema.parse(pod)),
    patch: () => expect.fail(),
    apply: () => expect.fail(),
    close: () => undefined,
  };
  const options = { api, settings: settingsOf(0), self: 'cache-0' };
  return new PodAddresses({ ...options, linkedAddressOf: () => null, isRemoved: () => false }).lookUp('cache-1');
}

describe('the address of a pod', () => {
  it('comes from the API server', async () => {
    expect(await lookUp({ status: { podIP: '10.0.0.1' } })).to.deep.equal(['10.0.0.1']);
  });

  it('is not sought in DNS while the pod is missing or pending', async () => {
    for (const pod of [null, { status: {} }])
      expect(await lookUp(pod).catch(String)).to.include('the pod cache-1 has no address');
  });
});
