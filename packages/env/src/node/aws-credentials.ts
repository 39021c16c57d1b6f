/** The credentials of this process for S3 and KMS. This module loads the AWS SDK, so import it only when it is needed. */
import { fromHttp, fromInstanceMetadata, fromNodeProviderChain } from '@aws-sdk/credential-providers';
import { CloudAgents } from './cloud-agents.ts';
import { type CredentialSource, fetchCredentials } from './cloud-credentials.ts';
import { nodeVariables } from './variables.ts';

export type AwsCredentials = ReturnType<typeof fromNodeProviderChain>;

function hasContainerRole(): boolean {
  return Boolean(
    nodeVariables['AWS_CONTAINER_CREDENTIALS_FULL_URI'] || nodeVariables['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'],
  );
}

/** The SDK's default provider chain: the environment, a profile or a role. It rejects with `CredentialError`. */
export function awsCredentials(profile = ''): AwsCredentials {
  // The agents serve STS and SSO. The services of a container or an instance are never reached through a proxy.
  const { httpAgent, httpsAgent } = new CloudAgents();
  const clientConfig = { requestHandler: { httpAgent, httpsAgent } };
  const chain = fromNodeProviderChain({ clientConfig, ...(profile !== '' && { profile }) });
  const isNamed = nodeVariables['AWS_WEB_IDENTITY_TOKEN_FILE'] || nodeVariables['AWS_EC2_METADATA_SERVICE_ENDPOINT'];
  const source: CredentialSource = {
    name: `aws ${profile}`,
    isConfigured: hasContainerRole() || Boolean(isNamed),
    advice: 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give this process a role or profile',
  };
  /** The chain hides why its last provider has failed, so that one is called again. */
  const askRoleService: (error: Error) => ReturnType<AwsCredentials> = (error) => {
    if (!/from any providers/.test(error.message)) throw error;
    if (hasContainerRole()) return fromHttp({ maxRetries: 0 })();
    if ((nodeVariables['AWS_EC2_METADATA_DISABLED'] || 'false') !== 'false') throw error;
    return fromInstanceMetadata()();
  };
  return (properties) => fetchCredentials(source, () => chain(properties).catch(askRoleService));
}
