#include "tests/lib/fake_resolver.h"

static pthread_mutex_t fake_lock = PTHREAD_MUTEX_INITIALIZER;
static char fake_addresses[2][46]; /* IPv4; "": none. */
static bool fake_hangs;
static unsigned fake_asked;

void fake_names_lead_to(const char *first, const char *second)
{
    pthread_mutex_lock(&fake_lock);
    snprintf(fake_addresses[0], sizeof fake_addresses[0], "%s", first);
    snprintf(fake_addresses[1], sizeof fake_addresses[1], "%s", second);
    pthread_mutex_unlock(&fake_lock);
}

void fake_set_hanging(bool hangs)
{
    pthread_mutex_lock(&fake_lock);
    fake_hangs = hangs;
    pthread_mutex_unlock(&fake_lock);
}

unsigned fake_times_asked(void)
{
    unsigned asked;

    pthread_mutex_lock(&fake_lock);
    asked = fake_asked;
    pthread_mutex_unlock(&fake_lock);
    return asked;
}

static struct addrinfo *fake_answer(const char *text, const char *port, struct addrinfo *next)
{
    struct addrinfo *answer = memory_zero(sizeof *answer);
    struct sockaddr_in *address = memory_zero(sizeof *address);

    address->sin_family = AF_INET;
    address->sin_port = htons((uint16_t)(port != NULL ? strtoul(port, NULL, 10) : 0));
    if (inet_pton(AF_INET, text, &address->sin_addr) != 1) {
        abort();
    }
    answer->ai_family = AF_INET;
    answer->ai_addr = (struct sockaddr *)address;
    answer->ai_addrlen = sizeof *address;
    answer->ai_next = next;
    return answer;
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **out)
{
    struct addrinfo *list = NULL;
    bool hangs;

    (void)host, (void)hints;
    pthread_mutex_lock(&fake_lock);
    fake_asked++;
    do {
        hangs = fake_hangs;
        if (hangs) {
            pthread_mutex_unlock(&fake_lock);
            usleep(1000);
            pthread_mutex_lock(&fake_lock);
        }
    } while (hangs);
    for (int i = 1; i >= 0; i--) {
        if (fake_addresses[i][0] != '\0') {
            list = fake_answer(fake_addresses[i], service, list);
        }
    }
    pthread_mutex_unlock(&fake_lock);
    *out = list;
    return list != NULL ? 0 : EAI_NONAME;
}

void freeaddrinfo(struct addrinfo *list)
{
    while (list != NULL) {
        struct addrinfo *next = list->ai_next;

        free(list->ai_addr);
        free(list);
        list = next;
    }
}
