using Quorum.Managed;

// A cluster takes seconds to start, so the quick run takes only the fixtures that ask for it.
[assembly: Category(Lane.Slow)]
