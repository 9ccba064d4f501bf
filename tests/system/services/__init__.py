"""Services with every need, and of every kind. These are two topics, because together they overload two cores."""
