/**
 * The modes with which data directories, backups and their files are created. Other users get no access, and the umask
 * decides about the group: it reads under 022, writes under 002 or 007, and has no access under 077.
 */
export const DIRECTORY_MODE = 0o770;
export const FILE_MODE = 0o660;
