#ifndef CLI_BACKUP_BACKUP_H
#define CLI_BACKUP_BACKUP_H

/* The --help text about PLACE, which all of these commands share. */
#define BACKUP_PLACE_USAGE                                                                         \
    "PLACE is a directory, or rclone:REMOTE:PATH for a bucket or other storage that\n"             \
    "rclone supports. Create a REMOTE with 'rclone config'.\n"

#endif
