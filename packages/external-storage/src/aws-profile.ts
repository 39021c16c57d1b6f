/**
 * The settings of an AWS profile that the SDK does not apply for us. Its endpoint and region must reach the stores, which
 * may not have the profile, and the SDK for JavaScript ignores `ca_bundle`.
 */
import { loadSharedConfigFiles } from '@smithy/core/config';
import type { Variables } from './storage-url.ts';

export interface AwsProfile {
  readonly endpoint: string;
  readonly region: string;
  /** The path of a PEM file with the certificate authorities to trust. */
  readonly caBundle: string;
}

/** Reads the named profile, or else the one that the environment selects. A missing setting is an empty string. */
export async function readAwsProfile(name: string, variables: Variables): Promise<AwsProfile> {
  const { AWS_CONFIG_FILE: configFilepath, AWS_SHARED_CREDENTIALS_FILE: filepath } = variables;
  const paths = { ...(configFilepath && { configFilepath }), ...(filepath && { filepath }) };
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ...paths, ignoreCache: true });
  const selected = name || variables['AWS_PROFILE'] || 'default';
  const profile = { ...configFile[selected], ...credentialsFile[selected] };
  const endpoint = configFile[`services.${profile['services']}`]?.['s3.endpoint_url'] ?? profile['endpoint_url'] ?? '';
  const isIgnored =
    (variables['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] ?? profile['ignore_configured_endpoint_urls']) === 'true';
  return {
    endpoint: isIgnored ? '' : endpoint,
    region: variables['AWS_REGION'] || variables['AWS_DEFAULT_REGION'] || profile['region'] || '',
    caBundle: variables['AWS_CA_BUNDLE'] || profile['ca_bundle'] || '',
  };
}
