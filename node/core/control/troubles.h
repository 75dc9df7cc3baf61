#ifndef NODE_CORE_CONTROL_TROUBLES_H
#define NODE_CORE_CONTROL_TROUBLES_H

#include <stdint.h>

/* What only a member itself can know, as it tells the others in member_report.troubles
 * (raft/consensus.h). Members of other versions read these bits: only add. */

enum trouble {
    TROUBLE_PROBE_FAILS = 1 << 0,     /* Without it, a member that it does not reach is untried. */
    TROUBLE_CANNOT_WRITE = 1 << 1,    /* It fails to write the file of a copy. */
    TROUBLE_REPAIR_FULL = 1 << 2,     /* Its repair waits for disk space. */
    TROUBLE_NO_INODES = 1 << 3,       /* Its disk has no room for more files. */
    TROUBLE_STATES_DIFFER = 1 << 4,   /* Another member had another state at the same entry. */
    TROUBLE_REPAIR_BACKLOG = 1 << 5,  /* It may still lack content from before its start. */
    TROUBLE_SEES_CLONE = 1 << 6,      /* TROUBLE_ABOUT() says of which member. */
    TROUBLE_JOB_FAILS = 1 << 7,       /* A background job is failing or stuck. */
    TROUBLE_BAD_SNAPSHOT = 1 << 8,    /* Its newest snapshot is damaged. */
    TROUBLE_BLOBS_UNCHECKED = 1 << 9, /* It has not looked for its blob files since its start. */
    TROUBLE_BLOBS_MISSING = 1 << 10,  /* It lacks files of blobs that the log lists for it. */
    TROUBLE_LOST_FILES = 1 << 12,     /* It lacks files of its log or its identity. */
    TROUBLE_REFUSES_CERTIFICATE = 1 << 13, /* It cannot load its new certificate for clients. */
    TROUBLE_SHUT_OUT = 1 << 14,     /* See EXCLUSION_SHUT_OUT. Only the member itself hears this. */
    TROUBLE_PORTS_DIFFER = 1 << 15, /* Its failed probes are not all at the same port. */
    TROUBLE_STRANDED = 1 << 16,     /* See EXCLUSION_STRANDED. Only the member itself hears this. */
};

/* For link_fault.port, in the order in which a member tries them. */
enum port { PORT_DATA, PORT_LOG, PORT_CLIENTS };

/* The upper half of the bits names a member by the lower half of its id. */
#define TROUBLE_ABOUT(member) ((uint64_t)(member) << 32)
#define TROUBLE_ABOUT_MASK    TROUBLE_ABOUT(UINT32_MAX)

#endif
