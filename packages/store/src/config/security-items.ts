/** Configuration keys of the `security` section. See `items.ts`. */
import { DATA_ENCRYPTION_METHODS, MASTER_KEY_TYPES } from '@tessera/encryption';
import { duration, flag, HOUR, list, MINUTE, text } from './item-kinds.ts';

export const SECURITY_ITEMS = {
  'security.ca-path': text(
    '',
    'PEM file of the certificate authority (CA) that signs client and server certificates. Setting all three paths enables mutual TLS.',
  ),
  'security.cert-path': text('', 'PEM file of the certificate of this store.'),
  'security.key-path': text('', 'PEM file of the private key of this store.'),
  'security.cert-allowed-cn': list(
    [],
    'Common names that are accepted in client certificates. If this list and cert-allowed-san are empty, any certificate signed by the CA is accepted.',
  ),
  'security.cert-allowed-san': list(
    [],
    'Subject alternative names (DNS names, IP addresses, URIs or email addresses) that are accepted in client certificates, compared exactly. A certificate must match this list or cert-allowed-cn.',
  ),
  'security.cert-allowed-match': text(
    'exact',
    'How cert-allowed-cn is compared. With "exact", the common name must equal an entry. With "substring", it must contain one, so prod-db also admits nonprod-db.',
    { oneOf: ['exact', 'substring'] },
  ),
  // In TiKV, "marker" wraps user data in markers, whereas true omits it.
  'security.redact-info-log': flag(false, 'Replace user data, such as keys, with a question mark in the logs.', {
    spellings: { marker: 'true', on: 'true', off: 'false' },
  }),
  'security.users': flag(
    false,
    'Enable authentication and authorization. Clients then need a token or a certificate that belongs to a user.',
  ),
  'security.cluster-token-path': text(
    '',
    'File with the token by which PD members and stores authenticate to each other.',
  ),
  'security.cluster-cn': list(
    [],
    'Common names in the certificates of PD members and stores. A server with such a certificate needs no cluster token.',
  ),

  'security.encryption.data-encryption-method': text(
    'plaintext',
    'Algorithm for the encryption at rest of new files. plaintext disables encryption. A new directory with a master key needs this key.',
    {
      oneOf: DATA_ENCRYPTION_METHODS,
    },
  ),
  'security.encryption.data-key-rotation-period': duration(
    7 * 24 * HOUR,
    'Generate a new data key when the current one reaches this age.',
    {
      min: MINUTE,
    },
  ),
  'security.encryption.master-key.type': text(
    'plaintext',
    'Source of the master key: plaintext (no master key), file or kms.',
    { oneOf: MASTER_KEY_TYPES },
  ),
  'security.encryption.master-key.path': text(
    '',
    'File with the master key, as 64 hexadecimal digits followed by a newline.',
  ),
  'security.encryption.master-key.key-id': text('', 'ID, ARN or alias of the AWS KMS key that is the master key.'),
  'security.encryption.master-key.region': text(
    '',
    'Region of that KMS key. Empty means the region of its ARN, or AWS_REGION.',
  ),
  'security.encryption.master-key.endpoint': text(
    '',
    'URL of the KMS service. Empty means the public endpoint of the region.',
  ),
  'security.encryption.master-key.vendor': text('', 'Vendor of the KMS. Empty means aws.', { oneOf: ['', 'aws'] }),
  'security.encryption.previous-master-key.type': text(
    'plaintext',
    'Source of the previous master key during a key rotation: plaintext, file or kms.',
    {
      oneOf: MASTER_KEY_TYPES,
    },
  ),
  'security.encryption.previous-master-key.path': text('', 'File with the previous master key during a key rotation.'),
  'security.encryption.previous-master-key.key-id': text(
    '',
    'ID, ARN or alias of the AWS KMS key that is the previous master key.',
  ),
  'security.encryption.previous-master-key.region': text(
    '',
    'Region of that KMS key. Empty means the region of its ARN, or AWS_REGION.',
  ),
  'security.encryption.previous-master-key.endpoint': text(
    '',
    'URL of the KMS service. Empty means the public endpoint of the region.',
  ),
  'security.encryption.previous-master-key.vendor': text('', 'Vendor of the KMS. Empty means aws.', {
    oneOf: ['', 'aws'],
  }),
} as const;
