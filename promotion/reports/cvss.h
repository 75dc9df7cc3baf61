#ifndef PROMOTION_REPORTS_CVSS_H
#define PROMOTION_REPORTS_CVSS_H

/* The base score of a CVSS vector, 0 to 10: "CVSS:3.1/AV:N/...", or of version 2, which has no
 * prefix ("AV:N/AC:L/Au:N/C:P/I:P/A:P"). Temporal and environmental metrics are ignored. Vectors of
 * version 4 are scored by the formula of 3.1, as if the attack were easy: in most cases the
 * severity is right or one level too high. Returns false for other texts, and if a base metric is
 * missing. */
bool cvss_score(const char *vector, double *score);

#endif
